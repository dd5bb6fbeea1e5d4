// Identity providers. For the test login, the server is its own OpenID provider at 127.0.0.1, which is
// another site for the browser.
export default async ({ base, password, page, open, check, press, api, expect }) => {
  await open('/providers');
  await check('empty');
  await press('Add an identity provider');
  await check('presets');
  await open('/providers/add?type=oidc');
  const redirectURI = await page.innerText('.copyable pre');

  await api('PUT', 'realm-config/services/oauth-oidc', { consent: { clientsCanSkipConsent: true } });
  await api('PUT', 'realm-config/agents/OAuth2Client/trial', {
    coreOAuth2ClientConfig: { userpassword: 'a-secret-for-the-test', redirectionUris: [redirectURI], scopes: ['openid', 'profile', 'email'] },
    advancedOAuth2ClientConfig: { isConsentImplied: true },
  });
  const { issuer } = await (await page.request.get(`${base}/oauth2/.well-known/openid-configuration`)).json();

  await page.fill('#field-name', 'office');
  await page.fill('#field-title', 'Head office');
  await page.fill('#field-issuer', `${issuer}/`);
  await page.fill('#field-client-id', 'trial');
  await page.fill('#field-client-secret-file', 'a-secret-for-the-test');
  await press('Add identity provider');
  await check('refused');
  await page.fill('#field-issuer', issuer);
  await page.fill('#field-client-secret-file', 'a-secret-for-the-test');
  await press('Add identity provider');
  await press('Check the connection');
  await check('details');

  const cookies = async () => JSON.stringify((await page.context().cookies(base)).filter(({ name }) => name === 'iPlanetDirectoryPro'));
  const before = await cookies();
  const start = page.getByRole('link', { name: 'Start the test login' });
  await press('Test login');
  await check('test start');
  await start.click();
  await page.fill('#IDToken1', 'anna');
  await page.fill('#IDToken2', password);
  await page.keyboard.press('Enter');
  await page.getByText('has authenticated the user').waitFor();
  await check('test result');
  expect('the test login retains the session', await cookies() === before);

  await open('/providers/edit?name=office');
  await page.fill('#field-allow-domain', 'example.com');
  await check('edit');
  await press('Save changes');
  await press('Test login');
  await start.click();
  await page.getByText('A real login would fail').waitFor();
  await check('test failure');

  await api('PUT', 'realm-config/services/SocialIdentityProviders/githubConfig/github', { clientId: '1', enabled: false, allowedOrganizations: ['example'] });
  await api('PUT', `realm-config/services/SocialIdentityProviders/googleConfig/${'a-long-name-'.repeat(10)}`, { clientId: '1', uiConfig: { buttonDisplayName: 'Google'.repeat(20) } });
  await open('/providers');
  await check('list');
  await open('/providers/delete?name=office');
  await check('delete');
};
