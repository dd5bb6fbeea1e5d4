// The pages for users and groups, and an import that continues by itself after a failed request.
export default async ({ page, open, check, press, api, expect }) => {
  const fill = (label, value) => page.getByLabel(label, { exact: true }).fill(value);
  const long = 'a-very-long-name-that-somebody-has-chosen-and-that-does-not-end@a-long-domain.example.com';
  await open('/groups');
  await check('no groups');
  await press('Add group');
  await fill('Name', 'staff');
  await fill('Description', 'Everyone who works here');
  await press('Add group');
  await api('PUT', 'realm-config/agents/OAuth2Client/wiki', { coreOAuth2ClientConfig: { clientName: ['Wiki'] }, sojournConfig: { allowedGroups: ['staff'] } });
  await api('PUT', `users/${long}`, { mail: long, isMemberOf: ['staff', 'a', 'b', long], inetUserStatus: 'Inactive' });
  await api('PUT', 'users/anna', {
    cn: 'Anna Lee', mail: 'anna@example.com', isMemberOf: ['staff', 'developers'],
    webauthnDeviceProfiles: ['{"uuid":"key-1","deviceName":"iCloud Keychain","createdDate":1767225600000}'],
  });
  const outsider = await page.context().browser().newContext();
  for (let i = 0; i < 6; i++) {
    await outsider.request.post(page.url().replace(/\/operate.*/, '/json/authenticate'), { headers: { 'X-OpenAM-Username': 'anna', 'X-OpenAM-Password': 'wrong' } });
  }

  await open('/users/invite');
  await fill('User name', 'anna');
  await page.getByLabel('staff').check();
  await press('Invite user');
  await check('invite refused');
  await fill('User name', 'bob');
  await fill('Email address', 'bob@example.com');
  await press('Invite user');
  await check('invitation link');
  await press('Back');
  await check('invited');
  await open('/users');
  await check('list');
  await open('?user=anna');
  await page.click('summary:text-is("Remove")');
  await check('locked');
  await page.click('summary:text-is("Reset password")');
  await check('reset');
  for (const path of ['/users?search=nobody', `?user=${long}`, '/users/add', '/users/edit?user=anna', '/users/role?user=chief', '/users/delete?user=anna',
    '/groups', '/groups/show?name=staff', '/groups/delete?name=staff']) {
    await open(path);
    await check(path.slice(1, 24));
  }

  await open('/users/import');
  const choose = (content) => page.setInputFiles('[type=file]', { name: 'people.csv', mimeType: 'text/csv', buffer: Buffer.from(content) });
  await choose('x'.repeat(5 << 20));
  expect('a large file is refused before it is sent', await page.$eval('[type=file]', (input) => input.validationMessage.includes('4 MB')));
  await check('upload');
  const rows = Array.from({ length: 2100 }, (_, i) => `u${i},u${i}@example.com,Uwe,Sales,\n`);
  await choose(`login,E-Mail,Vorname,department,password\nanna,anna@example.com,Anna,,\ncy,cy@example.com,Cy,,Plain-Horse-9\n${rows.join('')}`);
  await press('Preview');
  await check('preview');
  await page.route('**/import/run*', (route) => route.abort());
  await press('Import 2,100 users');
  await page.waitForSelector('[data-offline]:visible');
  await check('progress');
  await page.unroute('**/import/run*');
  await page.waitForSelector('h1:text-is("Some users were not imported")');
  expect('all valid users are added', (await page.innerText('.counts')).includes('2,100'));
  await check('report');
};
