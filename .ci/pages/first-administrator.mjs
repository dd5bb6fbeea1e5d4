// Opens the link that "sojourn init" prints, and sets up the first administrator (cmd/internal/e2e,
// TestFirstAdministratorInABrowser). One who has a passkey goes on to set up email, and to invite a user to an application.
//
//   node first-administrator.mjs LINK KEY METHOD SMTP_PORT APP
//
// KEY is the SHA-256 hash of the public key of a CA to trust, in base64. METHOD is "passkey" or "app". APP is the URL at
// which the test starts the application.
import { chromium } from 'playwright-core';
import { askTest, operate } from './console-person.mjs';
import { totpCode } from './totp.mjs';

const [link, trustedKey, method, smtpPort, app] = process.argv.slice(2);
const browser = await chromium.launch({
  executablePath: '/usr/bin/chromium',
  args: ['--no-sandbox', `--host-resolver-rules=MAP ${new URL(link).hostname} 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1`, `--ignore-certificate-errors-spki-list=${trustedKey}`],
});

// newPerson returns a page in a new browser profile that can create passkeys.
const newPerson = async () => {
  const page = await browser.newPage();
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('WebAuthn.enable');
  await devtools.send('WebAuthn.addVirtualAuthenticator', {
    options: { protocol: 'ctap2', transport: 'internal', hasResidentKey: true, hasUserVerification: true, isUserVerified: true, automaticPresenceSimulation: true },
  });
  return page;
};
let page = await newPerson();

// reloadAt waits for a step, and checks that a reload shows the same content.
const reloadAt = async (selector) => {
  const shown = await page.locator(selector).evaluate((element) => element.outerHTML);
  await page.reload();
  if (await page.locator(selector).evaluate((element) => element.outerHTML) !== shown) throw new Error(`a reload has changed ${selector}`);
};

const onboardUser = async () => {
  const admin = operate(page, 'mouse');
  await page.goto(new URL('/am/operate', link).href);
  await admin.press('Set up an SMTP server');
  await admin.type('Host', '127.0.0.1');
  await page.getByLabel('Encryption').selectOption('none');
  await admin.type('Port', smtpPort);
  await admin.type('Sender', 'no-reply@example.com');
  await admin.type('Send a test email to', 'admin@example.com');
  await admin.press('Save');
  await page.getByText('It has accepted the test email').waitFor();
  await askTest('read an email');

  await admin.openTab('Applications');
  await admin.press('Add an application');
  await admin.press('Web application');
  await admin.type('Client ID', 'wiki');
  await admin.type('Redirect URIs', `${app}/callback`);
  await admin.press('Add application');
  await askTest(`start the application with secret ${await page.innerText('output')}`);

  await admin.openTab('Users');
  await admin.press('Invite user');
  await admin.type('User name', 'ann');
  await admin.type('Email address', 'ann@example.com');
  await admin.press('Invite user');

  page = await newPerson();
  await page.goto(await askTest('read an email'));
  await page.getByRole('button', { name: 'Create a passkey' }).click();
  await page.waitForSelector('.codes');
  await operate(page, 'mouse').follow(page.locator('button.first'));
  await page.context().clearCookies();
  await page.goto(app); // the virtual authenticator answers the login page's offer of a passkey
  await page.getByText('Hello, ann').waitFor();
};

try {
  await page.goto(link);
  if (method === 'passkey') {
    await page.getByRole('button', { name: 'Create a passkey' }).click();
  } else {
    await page.getByRole('button', { name: 'Choose a password' }).click();
    await reloadAt('label[for=IDToken1]');
    for (const field of await page.locator('[autocomplete=new-password]').all()) await field.fill('Chosen-Horse-8');
    await page.keyboard.press('Enter');
    await reloadAt('button:text("Set up an authenticator app")');
    await page.getByRole('button', { name: 'Set up an authenticator app' }).click();
    await reloadAt('.qr');
    const secret = new URL(await page.getAttribute('main a[href^="otpauth:"]', 'href')).searchParams.get('secret');
    if (await page.locator('[autocomplete=one-time-code]').count() === 0) await page.click('button.first');
    await page.fill('[autocomplete=one-time-code]', totpCode(secret));
    await page.keyboard.press('Enter');
  }
  await reloadAt('.codes');
  await page.click('button.first');
  await page.waitForURL('**/am/operate');
  await page.getByRole('link', { name: 'Users', exact: true }).waitFor();

  await page.goto(link);
  await page.getByText('This invitation has been used').waitFor();
  if (method === 'passkey') await onboardUser();
} catch (error) {
  console.log(error.message, await page.innerText('body'));
  process.exitCode = 1;
}
await browser.close();
process.exit(); // the test's replies keep the standard input open
