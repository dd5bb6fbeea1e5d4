// Claims with their preview, a forward auth application, and filters and bulk actions in the list of users.
export default async ({ page, open, check, press, api, expect }) => {
  const fill = (label, value) => page.getByLabel(label, { exact: true }).fill(value);
  const shows = async (text) => expect(`${page.url()} does not show "${text}"`, (await page.innerText('main')).includes(text));
  await api('PUT', 'users/anna', { cn: 'Anna Lee', mail: 'anna@example.com', departmentNumber: '42', isMemberOf: ['staff'] });
  await open('/applications/add?preset=grafana');
  await page.getByLabel('URL of Grafana').fill('https://grafana.example.com');
  await press('Add application');
  await press('Done');
  await press('Claims and token preview');
  await fill('User name', 'anna');
  await press('Preview');
  for (const [claim, source] of [['department', 'departmentNumber'], ['display', 'cn']]) {
    await fill('Claim', claim);
    await fill('Attribute', source);
    await press('Add claim');
  }
  await shows('"department": "42"');
  await check('claims');

  await open('/applications/add');
  await page.getByRole('link', { name: 'Behind a reverse proxy' }).click();
  await fill('URL of the application', 'https://wiki.example.com');
  await check('add forward auth');
  await press('Add application');
  await press('Caddy');
  await shows('application=wiki.example.com');
  await check('forward auth');
  await press('Add rule');
  await fill('Path', '/admin/*');
  await page.getByLabel('Require MFA').check();
  await check('add path rule');
  await press('Save rule');
  await shows('All users with MFA');
  await check('path rules');
  await open('?user=anna');
  await fill('Name or URL of the application', 'https://wiki.example.com/admin');
  await press('Check');
  await shows('the rule for /admin/* admits the user');
  await check('access to a page');
  await open('/applications');
  await check('list with forward auth');

  const lines = Array.from({ length: 4100 }, (_, i) => JSON.stringify({ username: `m${i}`, inetUserStatus: i % 2000 === 999 ? 'Inactive' : 'Active' }));
  for (let i = 0; i < lines.length; i += 500) await api('POST', 'users?_action=import', lines.slice(i, i + 500).join('\n'));
  await open('/users');
  await page.getByLabel('Filter').selectOption('Disabled');
  await press('Search');
  await page.getByLabel('Select m999').waitFor(); // it is last in the order of names, so the list must continue by itself
  await page.getByLabel('Select all').check();
  await page.getByLabel('With the selected users').selectOption('Enable and unlock');
  await check('filtered users');
  await press('Continue');
  await check('bulk action');
  await press('Enable and unlock');
  await shows('2 users were enabled.');
  await page.getByText('user matches the filter').waitFor();
  await open('/users/invite-all');
  await press('Invite all');
  await check('invite all');
};
