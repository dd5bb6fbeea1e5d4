// Has people sign in for applications of others, at a cluster (cmd/internal/e2e,
// TestApplicationsInABrowser): the React page of docs/guides/app-development.md, and Ping's SDK with its successor.
//
//   node applications.mjs BASE REACT PING USER PASSWORD MEMBER...
//
// BASE and each MEMBER are http://HOST:PORT/am, REACT and PING are where the two pages are.
import { chromium } from 'playwright-core';

const [base, react, ping, user, password, ...members] = process.argv.slice(2);
const faults = [];
const must = (ok, what) => { if (!ok) throw new Error(what); };
const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] });

// scene is something that people do, in a browser of its own.
const scene = async (what, act, options) => {
  const context = await browser.newContext(options);
  const page = await context.newPage();
  page.setDefaultTimeout(25000);
  page.on('pageerror', (e) => faults.push(`${what}: script: ${e.message}`));
  const began = Date.now();
  try { await act(page, context); console.log(`${what}: well, ${Date.now() - began} ms`); } catch (e) {
    faults.push(`${what}: ${e.message.split('\n')[0]}\n  ${page.url()}\n  ${await page.innerText('body').catch(() => '')}`);
  }
  await context.close();
};
const press = (page, text) => page.click(`button:text-is("${text}"), a:text-is("${text}")`);
const signIn = async (page, name = user) => {
  await page.fill('#IDToken1', name);
  await page.fill('#IDToken2', password);
  await page.keyboard.press('Enter');
};

await scene('a React page', async (page, context) => {
  await page.goto(react);
  await press(page, 'Sign in');
  await page.waitForSelector('text=to continue to');
  must((await page.innerText('main')).includes('rota'), 'the login page does not name the application');
  await press(page, 'Cancel');
  await page.waitForSelector('text=Resource Owner did not authorize the request');
  await press(page, 'Sign in');
  await signIn(page);
  await press(page, 'Deny');
  await page.waitForSelector('text=Resource Owner did not authorize the request');
  await press(page, 'Sign in');
  await press(page, 'Allow');
  await press(page, 'Sign out');
  await page.waitForSelector('button:text-is("Sign in")');
  must(page.url() === react, `a sign-out ends at ${page.url()}`);
  await press(page, 'Sign in'); // the consent outlives the logout
  await signIn(page);
  await page.waitForSelector('button:text-is("Sign out")');
  await page.evaluate(() => sessionStorage.clear()); // as in another tab: nobody is asked again
  await page.reload();
  await press(page, 'Sign in');
  await page.waitForSelector('button:text-is("Sign out")');

  const account = await context.newPage();
  await account.goto(`${base}/XUI/account`);
  await account.click('li:has-text("rota") button');
  await account.waitForSelector('text=Saved.');
  must(!(await account.innerText('main')).includes('rota'), 'the application keeps what was taken back');
});

// used says what members make of tokens, each of them.
const used = ({ accessToken, refreshToken }) => Promise.all(members.map(async (at) => {
  const told = await fetch(`${at}/oauth2/userinfo`, { headers: { Authorization: `Bearer ${accessToken}` } });
  const renewed = refreshToken && await fetch(`${at}/oauth2/access_token`, {
    method: 'POST', body: new URLSearchParams({ client_id: 'ping', grant_type: 'refresh_token', refresh_token: refreshToken }),
  });
  return `${told.status} ${renewed ? renewed.status : ''}`;
}));

await scene('the SDK with a journey of its own', async (page) => {
  await page.goto(ping);
  await page.evaluate((at) => window.configure(at), base);
  const early = await page.evaluate(() => window.getTokens());
  must(early.error === 'The request requires some interaction that is not allowed.', `nobody is signed in: ${early.error}`);
  must(await page.evaluate(([name, secret]) => window.logIn(name, secret), [user, password]) === 'LoginSuccess', 'the journey fails');
  const tokens = await page.evaluate(() => window.getTokens());
  must(tokens.accessToken && tokens.idToken && tokens.refreshToken, `no tokens: ${JSON.stringify(tokens)}`);
  must((await page.evaluate(() => window.getUser())).subname === user, 'the user is another');
  await page.evaluate(() => window.logOut());
  const after = await used(tokens);
  must(after.every((one) => one === '401 400'), `after a logout members answer ${after}`);
  must((await page.evaluate(() => window.getTokens())).error, 'the session lives on');
});

await scene('the SDK with our login page', async (page) => {
  await page.goto(ping);
  await page.evaluate((at) => window.configure(at), base);
  await page.evaluate(() => { window.getTokens({ login: 'redirect' }); });
  await page.waitForSelector('#IDToken1');
  await signIn(page);
  await page.waitForURL(`${ping}?*code=*`);
  await page.evaluate((at) => window.configure(at), base);
  const query = Object.fromEntries(new URL(page.url()).searchParams);
  const tokens = await page.evaluate((answer) => window.getTokens({ query: answer }), query);
  must(tokens.accessToken, `no tokens: ${JSON.stringify(tokens)}`);
});

await scene('the successor of the SDK', async (page, context) => {
  for (const realm of ['', '/alpha', '/realms/root/realms/alpha']) {
    await context.clearCookies();
    await page.goto(ping);
    const type = await page.evaluate(([at, name, secret]) => window.logInAt(at, name, secret), [`${base}/oauth2${realm}`, user, password]);
    must(type === 'LoginSuccess', `${realm} answers ${type}`);
  }
});

await scene('pages of other origins', async (page) => {
  // asks is what a page can read of an answer: its status, or nothing.
  const asks = (path, init) => page.evaluate(([url, how]) => fetch(url, how).then((r) => r.status, () => 'blocked'), [`${base}/oauth2/${path}`, init]);
  const form = { method: 'POST', body: 'grant_type=authorization_code&code=x&redirect_uri=x&token=x', headers: { 'Content-Type': 'application/x-www-form-urlencoded', Authorization: 'Basic eDp5' } };
  for (const [from, want] of [[react, [200, 401, 401, 401]], [react.replace('localhost', '127.0.0.1'), Array(4).fill('blocked')]]) {
    await page.goto(from);
    const got = [await asks('.well-known/openid-configuration'), await asks('access_token', form), await asks('userinfo', { headers: { Authorization: 'Bearer x' } }), await asks('token/revoke', form)];
    must(String(got) === String(want), `${from} reads ${got}, not ${want}`);
    must(await asks('authorize?client_id=rota') === 'blocked', `${from} reads what authorize answers`);
  }
});

await browser.close();
for (const f of faults) console.log(f);
process.exit(faults.length ? 1 : 0);
