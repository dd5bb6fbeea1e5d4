// What interrupts a form: a reload, an expired session, and a login that administrators may no longer use.
export default async ({ page, password, open, press, check, api, expect }) => {
  const signIn = async (tab) => {
    await tab.fill('#IDToken1', 'chief');
    await tab.fill('#IDToken2', password);
    await tab.keyboard.press('Enter');
    await tab.waitForSelector('nav[aria-label=Console]');
  };
  const expireSession = () => page.context().clearCookies({ name: 'iPlanetDirectoryPro' });
  const signInInNewTab = async () => {
    const [tab] = await Promise.all([page.context().waitForEvent('page'), page.getByRole('link', { name: 'Sign in in a new tab' }).click()]);
    await signIn(tab);
    await tab.close();
  };

  await open('?user=anna');
  await page.getByText('Reset password').click();
  await press('Create a temporary password');
  await page.reload();
  await page.getByRole('heading', { name: 'This form was already sent' }).waitFor();
  await check('reload');

  await open('/applications/add?preset=web');
  await page.getByLabel('Client ID').fill('wiki');
  await page.getByLabel('Redirect URIs', { exact: true }).fill('https://wiki.example.com/callback\nhttps://wiki.example.com/other');
  await page.getByLabel('Post-logout redirect URIs').fill('https://wiki.example.com/');
  await check('web application');
  await expireSession();
  await press('Add application');
  await check('expired');
  await signInInNewTab();
  await press('Send the form again');
  expect('the input survives', (await page.innerText('main')).includes('--redirect https://wiki.example.com/other --logout-redirect https://wiki.example.com/'));

  await open('/users/add');
  await page.getByLabel('User name').fill('bob');
  await page.getByLabel('Password', { exact: true }).fill(password);
  await expireSession();
  await press('Add user');
  await check('expired with a password');
  await signInInNewTab();
  await page.reload();
  await page.getByText('The user was added.').waitFor();

  await open('/journeys/new');
  await page.getByLabel('Name').fill('Admins');
  await press('Create draft');
  await press('Review and publish');
  await press('Publish');
  await api('PATCH', 'realms/root/realm-config/services/sojourn', { administrators: { journey: 'Admins' } });
  await open('/users');
  await check('weak login');
  await press('Sign in again');
  await signIn(page);
  expect('the login returns to the page', new URL(page.url()).pathname.endsWith('/users'));
  await page.locator('.account summary').click();
  await page.getByRole('link', { name: 'Sign out' }).click();
  await signIn(page);
};
