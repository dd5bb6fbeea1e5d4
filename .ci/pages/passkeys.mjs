// Registers a passkey in one journey of a real server and logs in with it in others
// (cmd/internal/e2e, TestPasskeys).
//
//   node passkeys.mjs BASE USER PASSWORD     BASE is http://localhost:PORT/am
import { chromium } from 'playwright-core';

const [base, user, password] = process.argv.slice(2);
const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] });
const context = await browser.newContext();
const page = await context.newPage();
page.setDefaultTimeout(15000);
const devtools = await context.newCDPSession(page);
await devtools.send('WebAuthn.enable');
const { authenticatorId } = await devtools.send('WebAuthn.addVirtualAuthenticator', {
  options: { protocol: 'ctap2', transport: 'internal', hasResidentKey: true, hasUserVerification: true, isUserVerified: true, automaticPresenceSimulation: true },
});

const open = async (tree) => {
  await context.clearCookies();
  await page.goto(`${base}/XUI/?service=${tree}`);
};
const arrived = async (what) => {
  await page.waitForURL((url) => !url.searchParams.has('service')).catch(async (error) => {
    console.log(`${what}: ${error.message}\n${page.url()}\n${await page.innerText('main')}`);
    process.exit(1);
  });
  console.log(what);
};

let codes = [];
for (const tree of ['Register', 'RegisterByScript']) {
  await open(tree);
  await page.fill('#IDToken1', user);
  await page.fill('#IDToken2', password);
  await page.keyboard.press('Enter');
  if (codes.length > 0) { // The first passkey is lost, and the password alone does not add another.
    await page.waitForSelector('text=Choose how to confirm your identity');
    await page.click('text=Use a recovery code');
    await page.click('button.first');
    await page.waitForSelector('[type=radio]', { state: 'detached' });
    await page.fill('#IDToken1', codes[1]);
    await page.keyboard.press('Enter');
  }
  await page.waitForSelector('text=They will not be shown again');
  codes = (await page.innerText('.codes')).trim().split('\n');
  if (codes.length !== 10) throw new Error(`${codes.length} recovery codes`);
  await page.click('button.first');
  await arrived(tree);

  await open('Nameless');
  await arrived(`Nameless after ${tree}`);

  for (const second of ['Named', 'NamedByScript']) {
    await open(second);
    await page.fill('#IDToken1', user);
    await page.keyboard.press('Enter');
    await arrived(`${second} after ${tree}`);
  }

  // Without the device a code lets its owner in, once.
  await devtools.send('WebAuthn.setUserVerified', { authenticatorId, isUserVerified: false });
  await devtools.send('WebAuthn.setAutomaticPresenceSimulation', { authenticatorId, enabled: false });
  for (const again of [false, true]) {
    await open('Named');
    await page.fill('#IDToken1', user);
    await page.keyboard.press('Enter');
    await page.click('text=Use a recovery code');
    await page.fill('#IDToken1', codes[0]);
    await page.keyboard.press('Enter');
    if (again) await page.waitForSelector('[role=alert]');
    else await arrived(`a recovery code after ${tree}`);
  }
  await devtools.send('WebAuthn.setUserVerified', { authenticatorId, isUserVerified: true });
  await devtools.send('WebAuthn.setAutomaticPresenceSimulation', { authenticatorId, enabled: true });
  await devtools.send('WebAuthn.clearCredentials', { authenticatorId });
}
await browser.close();
