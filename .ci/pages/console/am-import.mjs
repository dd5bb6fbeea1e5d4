// The import of an export of PingAM: a refused file, the preview with blockers, and the result.
export default async ({ page, open, press, check, expect }) => {
  const upload = async (text) => {
    await page.getByLabel('Export', { exact: true }).setInputFiles({ name: 'am.json', mimeType: 'application/json', buffer: Buffer.from(text) });
    await press('Preview');
  };
  const client = { coreOAuth2ClientConfig: { clientType: 'Public', redirectionUris: ['https://&{fqdn}/callback'] } };
  const shop = {
    authentication: { core: { orgConfig: 'ldapService' } },
    application: Object.fromEntries([1, 2, 3, 4, 5, 6, 7].map((n) => [`app-${n}`, client])),
    conditionTypes: { AND: {}, OR: {} },
    saml: { remote: { crm: { entityId: 'https://crm.example.com/saml/metadata/with/a/long/name/that/has/no/spaces' } } },
  };
  await open('/realms');
  await check('realms');
  await open('/settings');
  await check('settings');
  await press('Import from PingAM');
  await upload('Not an export');
  await check('refused file');
  await upload(JSON.stringify({ realm: { 'root-shop': shop } }));
  expect('the preview names the placeholder', (await page.innerText('main')).includes('no value: fqdn'));
  await check('preview');
  await page.getByLabel('Values of placeholders').fill('fqdn=shop.example.com');
  await page.getByLabel('Use the stock chain').check();
  await press('Update preview');
  await press('Import 11 objects');
  expect('the default login works', /works\s+default login ldapService/.test(await page.innerText('main')));
  await check('result');
};
