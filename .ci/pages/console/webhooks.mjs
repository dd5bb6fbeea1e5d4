// The webhooks screen. The receiver is on this machine, which the server refuses to call.
export default async ({ page, open, press, check, expect }) => {
  const shows = async (text) => expect(`${page.url()} shows "${text}"`, (await page.innerText('main')).includes(text));

  await open('/settings');
  await press('Webhooks');
  await check('no webhooks');
  await press('Webhook hosts');
  await page.getByLabel('Hosts that webhooks may call').fill('127.0.0.1:1');
  await press('Save');
  await check('hosts');

  await open('/webhooks/add');
  await page.getByLabel('Name', { exact: true }).fill('logout');
  await page.getByLabel('URL').fill('http://127.0.0.1:2/logout');
  await press('Add webhook');
  await shows('does not use TLS');
  await check('add, refused');
  await page.getByLabel('URL').fill('http://127.0.0.1:1/logout');
  await page.getByLabel('New headers').fill('Authorization: Bearer 123');
  await press('Add webhook');
  await check('list');

  await press('Test logout');
  await press('Send a test');
  await shows('addresses are blocked');
  await check('test');
  await press('Cancel');
  await press('Edit logout');
  await check('edit');
  await press('Save');
  await press('Delete logout');
  await check('delete');
  await press('Delete webhook');
  await shows('was deleted');
};
