// Plays the first administrator of a new cluster, who uses only the admin console, and the first user
// (cmd/internal/e2e, TestConsoleTour).
//
//   node console-tour.mjs BASE PASSWORD APP mouse|keyboard
//
// APP is the URL at which the test starts the application.
import { openConsole } from './console-browser.mjs';
import { askTest, operate } from './console-person.mjs';
import { totpCode } from './totp.mjs';

const [base, password, app, inputDevice] = process.argv.slice(2);

const session = await openConsole(base, password, `tour-${inputDevice}`);
await session.run(async ({ page, newPage, expect }) => {
  const admin = operate(page, inputDevice);
  await admin.openTab('Branding');
  await admin.type('Name', 'Example Corp');
  await admin.type('Color', '#8a1c4a');
  await admin.press('Save changes');

  await admin.openTab('Groups');
  await admin.press('Add group');
  await admin.type('Name', 'engineers');
  await admin.press('Add group');

  if (inputDevice === 'mouse') await askTest('kill the leader');
  await admin.openTab('Users');
  await admin.press('Invite user');
  await admin.type('User name', 'ann');
  await admin.type('Email address', 'ann@example.com');
  await admin.select('engineers');
  await admin.press('Invite user');

  await admin.openTab('Applications');
  await admin.press('Add an application');
  await admin.press('Web application');
  await admin.type('Client ID', 'wiki');
  await admin.type('Name', 'Wiki');
  await admin.type('Redirect URIs', `${app}/callback`);
  await admin.type('Back-channel logout URI', `${app}/backchannel-logout`);
  await admin.select('engineers');
  await admin.select('Require MFA');
  await admin.press('Add application');
  await askTest(`start the application with secret ${await page.innerText('output')}`);

  const userPage = await newPage();
  const user = operate(userPage, inputDevice);
  const submit = () => user.follow(userPage.locator('button.first'));
  await userPage.goto(await askTest('read the invitation'));
  expect('the login pages show the brand', (await userPage.innerText('body')).includes('Example Corp'));
  const newPassword = userPage.locator('[autocomplete=new-password]');
  if (!await newPassword.count()) await submit(); // a link is confirmed first, so that a mail scanner does not use it
  for (const field of await newPassword.all()) await user.typeInto(field, 'Chosen-Horse-8');
  await submit();

  await userPage.goto(app); // the application requires MFA, so the user has to enroll
  while (!await userPage.getByText('Set up an authenticator app').count()) {
    for (const field of await userPage.locator('[type=password]').all()) await user.typeInto(field, 'Chosen-Horse-8');
    await submit();
  }
  await user.press('Set up an authenticator app');
  const secret = new URL(await userPage.getAttribute('main a[href^="otpauth:"]', 'href')).searchParams.get('secret');
  await user.typeInto(userPage.locator('[autocomplete=one-time-code]'), totpCode(secret));
  await submit();
  await userPage.waitForSelector('.codes');
  await submit();
  await userPage.getByText('Hello, ann').waitFor();

  const outsiderPage = await page.context().newPage();
  await outsiderPage.goto(app);
  expect('a user outside the group does not get in', !(await outsiderPage.innerText('body')).includes('Hello'));
  await outsiderPage.close();

  if (inputDevice === 'keyboard') await askTest('kill the leader');
  await admin.openTab('Users');
  await admin.follow(page.getByRole('main').getByRole('link', { name: 'ann', exact: true }));
  await admin.openMenu('More');
  await admin.press('Disable');
  await admin.press('Disable user');
  await page.getByRole('heading', { name: 'ann cannot sign in' }).waitFor();

  // The application has a cookie of its own, and learns of the change by back-channel logout.
  for (let attempt = 0; (await userPage.request.get(app, { maxRedirects: 0 })).ok(); attempt++) {
    if (attempt === 600) throw new Error('the application still has the session');
    await userPage.waitForTimeout(200);
  }
  await userPage.goto(app);
  await userPage.waitForSelector('#IDToken1');

  await admin.openTab('Cluster');
  await page.getByRole('heading', { name: 'The cluster tolerates no more failures' }).waitFor();
});
