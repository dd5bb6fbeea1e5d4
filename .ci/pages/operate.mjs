// A team uses the admin console of a real member (cmd/internal/e2e, TestOperatorsInABrowser):
// an administrator finds out why logins fail, the support desk helps Anna, and a reader only reads.
//
//   node operate.mjs BASE PASSWORD     BASE is http://localhost:PORT/am; all have the same password
import { chromium } from 'playwright-core';

const [base, password] = process.argv.slice(2);
const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] });
const faults = [];
const check = (what, ok) => { if (!ok) faults.push(what); };

const signIn = async (user, secret = password) => {
  const page = await (await browser.newContext({ viewport: { width: 1280, height: 800 } })).newPage();
  page.setDefaultTimeout(15000);
  page.on('pageerror', (e) => faults.push(`${user}: script: ${e.message}`));
  page.on('console', (m) => m.type() === 'error' && !/status of 4/.test(m.text()) && faults.push(`${user}: console: ${m.text()}`));
  page.on('request', (r) => r.url().startsWith(base) || faults.push(`${user}: asks ${r.url()}`));
  await page.goto(`${base}/operate`);
  await page.fill('#IDToken1', user);
  await page.fill('#IDToken2', secret);
  await page.keyboard.press('Enter');
  return page;
};
const heads = (page, text) => page.waitForSelector(`h1:has-text("${text}")`);
const find = async (page, text) => { await page.fill('input[type=search]', text); await page.keyboard.press('Enter'); };

const chief = await signIn('chief');
await heads(chief, 'Logins work.');
await chief.waitForSelector('.members .chip:text-is("leader")');
await chief.click('.user a:has-text("no…")');
await heads(chief, 'No user named “no…”');
await chief.click('.result a');
await heads(chief, 'failed, no such user');

// Anna has locked herself out.
const anna = await signIn('anna');
await anna.waitForSelector('[role=alert]');
const wall = await signIn('wall');
await heads(wall, 'Logins work.');
await find(wall, 'anna');
await heads(wall, 'anna cannot sign in: the account is locked');
check('a reader sees buttons', await wall.locator('main button').count() === 0);

const desk = await signIn('desk');
await heads(desk, 'Logins work.');
await find(desk, 'chief');
await heads(desk, 'chief can sign in');
check('support may help an administrator', await desk.locator('main button').count() === 0);
await find(desk, 'anna');
await desk.click('button:has-text("Unlock anna")');
await desk.waitForSelector('[role=status]:has-text("The account was unlocked.")');
await desk.click('summary:has-text("Reset password")');
await desk.click('button:has-text("Create a temporary password")');
const made = await desk.innerText('output');
await desk.click('a:has-text("Back")');
await heads(desk, 'anna can sign in, but must then choose a new password');

const again = await signIn('anna', made);
const chosen = 'Another-Horse-8';
await again.waitForSelector('input[type=password][autocomplete=new-password]');
for (const field of await again.locator('input[type=password]').all()) {
  await field.fill(await field.getAttribute('autocomplete') === 'new-password' ? chosen : made);
}
await again.click('button:has-text("Continue")');
await heads(again, 'The admin console requires an administrative role');
await desk.waitForFunction(() => document.querySelector('h1').innerText === 'anna can sign in'); // by itself
await desk.waitForSelector('.logins td:has-text("signed in")');
await desk.click('summary:has-text("Revoke all sessions")');
await desk.click('button:has-text("Revoke now")');
await desk.waitForSelector('[role=status]:has-text("All sessions were revoked.")');
await again.reload();
await again.waitForSelector('#IDToken1');

await browser.close();
for (const f of faults) console.log(f);
process.exit(faults.length ? 1 : 0);
