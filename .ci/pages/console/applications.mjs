// The applications screen: adding from a preset, the states that real requests cause, and all forms.
export default async ({ base, page, open, check, press, api, expect }) => {
  const clients = 'realm-config/agents/OAuth2Client';
  const authorize = (id, uri) => page.request.get(`${base}/oauth2/authorize?${new URLSearchParams({ client_id: id, redirect_uri: uri })}`);
  const token = (id, secret) => page.request.post(`${base}/oauth2/access_token`, { form: { client_id: id, client_secret: secret, grant_type: 'client_credentials', scope: 'read' } });
  const shows = async (text) => expect(`${page.url()} does not show "${text}"`, (await page.innerText('main')).includes(text));
  const long = 'a-very-long-name-that-does-not-end'.repeat(3);

  await open('/applications');
  await check('empty');
  for (const name of ['developers', 'ops']) await api('POST', 'groups?_action=create', { name });
  await press('Add an application');
  await check('presets');
  await press('Grafana Dashboards');
  await page.getByLabel('URL of Grafana').fill('https://grafana.example.com/?x');
  await page.getByLabel('ops').check();
  await page.getByLabel('Require MFA').check();
  await press('Add application');
  await check('add refused');
  await page.getByLabel('URL of Grafana').fill('https://grafana.example.com');
  await press('Add application');
  await shows('/am/oauth2/access_token');
  await check('added');

  await open('/applications/add?preset=service');
  await page.getByLabel('Client ID').fill('reports');
  await page.getByLabel('Scopes').fill('read');
  await press('Add application');
  const secret = await page.innerText('output');
  await open('/applications/rotate-secret?name=reports');
  await check('rotate');
  await press('Rotate secret');
  expect('the old secret is refused', (await token('reports', secret)).ok());

  const logo = `data:image/svg+xml;base64,${btoa('<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 2 2"><circle cx="1" cy="1" r="1" fill="teal"/></svg>')}`;
  await api('PUT', `${clients}/wiki`, {
    coreOAuth2ClientConfig: { clientName: ['Wiki'], redirectionUris: ['https://wiki.example.com/back'], userpassword: secret, scopes: ['read'] },
    advancedOAuth2ClientConfig: { grantTypes: ['authorization_code', 'client_credentials'] }, sojournConfig: { logo },
  });
  await token('wiki', secret);
  await api('PUT', `${clients}/${long}`, { coreOAuth2ClientConfig: { redirectionUris: [`https://example.com/${long}`] }, sojournConfig: { allowedGroups: [long, 'b', 'c', 'd'] } });
  await authorize('grafana', `https://other.example/${long}`);
  await authorize('grafana', 'https://grafana.example.com/grafana/login/generic_oauth');
  await api('PATCH', `${clients}/grafana`, { coreOpenIDClientConfig: { backchannel_logout_uri: `${base}/isAlive.jsp` } });
  await open('/applications');
  for (const state of ['Requests refused', 'Still uses the old secret', 'Working', 'Not used yet']) await shows(state);
  await check('list');
  await press('Show the errors');
  await check('application');
  await press('Review the URI');
  await check('review');
  await page.getByLabel('Host name').fill('grafana.example.com');
  await press('Register the URI');
  await press('Configuration to paste');
  await check('setup');

  await press('Edit');
  await api('PATCH', `${clients}/grafana`, { coreOAuth2ClientConfig: { clientName: ['Their name'] } });
  await page.getByLabel('Name', { exact: true }).fill('Grafana dashboards');
  await press('Save changes');
  await shows('Stored value: Their name');
  await check('edit conflict');
  await press('Save changes');
  await shows('Your changes have been saved.');
  await press('Delete');
  await check('delete');
  await press('Delete application');
  await shows('Grafana dashboards was deleted.');

  await api('PATCH', 'realm-config/services/oauth-oidc', { clientDynamicRegistrationConfig: { allowDynamicRegistration: true } });
  await page.request.post(`${base}/oauth2/register`, { data: { client_name: 'Editor', redirect_uris: ['http://127.0.0.1/callback'], token_endpoint_auth_method: 'none' } });
  await press('Self-registered applications');
  await shows('Editor');
  await check('self-registered');
};
