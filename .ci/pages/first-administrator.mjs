// Opens the link that "sojourn init" prints, and sets up the first administrator (cmd/internal/e2e,
// TestFirstAdministratorInABrowser).
//
//   node first-administrator.mjs LINK KEY METHOD
//
// KEY is the SHA-256 hash of the public key of a CA to trust, in base64. METHOD is "passkey" or "app".
import { chromium } from 'playwright-core';
import { totpCode } from './totp.mjs';

const [link, trustedKey, method] = process.argv.slice(2);
const browser = await chromium.launch({
  executablePath: '/usr/bin/chromium',
  args: ['--no-sandbox', `--host-resolver-rules=MAP ${new URL(link).hostname} 127.0.0.1, MAP * ~NOTFOUND`, `--ignore-certificate-errors-spki-list=${trustedKey}`],
});
const page = await browser.newPage();
const devtools = await page.context().newCDPSession(page);
await devtools.send('WebAuthn.enable');
await devtools.send('WebAuthn.addVirtualAuthenticator', {
  options: { protocol: 'ctap2', transport: 'internal', hasResidentKey: true, hasUserVerification: true, isUserVerified: true, automaticPresenceSimulation: true },
});

try {
  await page.goto(link);
  if (method === 'passkey') {
    await page.getByRole('button', { name: 'Create a passkey' }).click();
  } else {
    await page.getByRole('button', { name: 'Choose a password' }).click();
    await page.waitForSelector('[autocomplete=new-password]');
    for (const field of await page.locator('[autocomplete=new-password]').all()) await field.fill('Chosen-Horse-8');
    await page.keyboard.press('Enter');
    const secret = new URL(await page.getAttribute('main a[href^="otpauth:"]', 'href')).searchParams.get('secret');
    if (await page.locator('[autocomplete=one-time-code]').count() === 0) await page.click('button.first');
    await page.fill('[autocomplete=one-time-code]', totpCode(secret));
    await page.keyboard.press('Enter');
  }
  await page.waitForSelector('.codes');
  await page.click('button.first');
  await page.waitForURL('**/am/operate');
  await page.getByRole('link', { name: 'Users', exact: true }).waitFor();

  await page.goto(link);
  await page.getByText('This invitation has been used').waitFor();
} catch (error) {
  console.log(error.message, await page.innerText('body'));
  process.exitCode = 1;
}
await browser.close();
