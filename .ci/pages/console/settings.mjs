// The realms, settings and audit screens. The audit shows the changes that the other two have made.
export default async ({ page, open, press, check, api, expect }) => {
  const shows = async (text) => expect(`${page.url()} shows "${text}"`, (await page.innerText('main')).includes(text));

  await open('/audit?author=nobody');
  await check('audit without results');

  await open('/realms');
  await press('Add a realm');
  await page.getByLabel('Name', { exact: true }).fill('users');
  await press('Add realm');
  await check('add a realm, refused');
  await page.getByLabel('Name', { exact: true }).fill('customers');
  await press('Add realm');
  await check('realms');

  const config = 'realms/root/realms/customers/realm-config';
  await api('PATCH', `${config}/services/session`, { dynamic: { maxCachingTime: 9 } });
  await api('PUT', `${config}/services/validation`, { validGotoDestinations: ['https://shop.example.com/*', `https://${'long-name.'.repeat(20)}example.com/*`] });
  for (const uri of ['login', 'login/generic_oauth']) {
    await api('PUT', `${config}/agents/OAuth2Client/grafana`, {
      coreOAuth2ClientConfig: { userpassword: `a-long-secret-for-${uri}`, redirectionUris: ['https://grafana.example.com/', `https://grafana.example.com/${uri}`] },
    });
  }

  await open('/settings?realm=/customers&find=nothing+like+it');
  await check('settings without results');
  await press('Show all topics');
  await check('index');
  await press('Session lifetimes and limits');
  await page.getByLabel('Maximum session lifetime', { exact: true }).fill('1');
  await page.getByLabel('Unit of Maximum session lifetime').selectOption('days');
  await page.getByLabel('Enforce the maximum').check();
  await press('Save');
  await shows('session dynamic.maxSessionTime=1440 quotas.iplanet-am-session-enable-session-constraint=ON\n');
  await check('sessions');

  await open('/groups/add?realm=/customers');
  await page.getByLabel('Name', { exact: true }).fill('help desk');
  await press('Add group');
  await press('Change role and MFA');
  await page.getByLabel('Support').check();
  await page.getByLabel('Require multi-factor').check();
  await check('role and MFA of a group');
  await press('Save');
  await shows('Required');
  await check('group');

  for (const topic of ['Roles by group', 'Default journey', 'Account lockout']) {
    await open('/settings?realm=/customers');
    await press(topic);
    await press('Save');
    await shows('already have these values');
    await check(topic);
  }

  await open('/settings?realm=/customers&find=passkey');
  await check('search');
  await open('/settings/all?realm=/customers');
  await press('dynamic.maxIdleTime');
  await page.getByLabel('Value in minutes').fill('15');
  await press('Save');
  await shows('dynamic.maxIdleTime was saved.');
  await press('All settings');
  await check('all settings');
  await press('dynamic.maxIdleTime');
  await check('setting');

  await open('/settings/edit?realm=/&service=sojourn&name=mfa.role');
  await page.getByLabel('administrator', { exact: true }).check();
  await press('Save');
  await shows('could lock administrators out');
  await check('lockout warning');

  await open('/audit?realm=/');
  await shows('Console');
  await check('audit');
  await press('Realm /customers'); // a realm and its journey are created in one change
  await shows('Journey Login');
  await open('/audit?realm=/');
  await press('Application grafana');
  await check('difference');

  await open('/realms/delete?name=/customers');
  await check('delete a realm');
  await page.getByLabel('To confirm').fill('/customers');
  await press('Delete realm');
  await shows('The realm /customers was deleted.');
};
