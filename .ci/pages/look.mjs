// Looks at every page of a gallery (http/page, TestBrowser) as people do: with and without
// script, on a desk and on a phone, in light and dark, from left and from right.
//
//   node look.mjs BASE FOLDER TREE...     BASE is http://localhost:PORT/am; pictures go to FOLDER, unless that is empty
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { chromium } from 'playwright-core';

const [base, folder, ...trees] = process.argv.slice(2);
const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core'), 'utf8');
const faults = [];
const fault = (where, what) => faults.push(`${where}: ${what}`);
// Playwright does not intercept the target of a redirect, so the application's host resolves to the gallery.
const browser = await chromium.launch({
  executablePath: '/usr/bin/chromium', args: ['--no-sandbox', '--no-proxy-server', `--host-resolver-rules=MAP elsewhere.test 127.0.0.1:${new URL(base).port}`],
});

// These mocks replace the scripts of CAPTCHA providers, so that no request leaves the browser.
const captchaScripts = {
  'https://js.hcaptcha.com/1/api.js?hl=': `{
    const widget = document.querySelector('.h-captcha');
    widget.append(Object.assign(document.createElement('button'), { type: 'button', textContent: 'I am human', onclick: () => window[widget.dataset.callback]('solved') }));
  }`,
  'https://www.google.com/recaptcha/api.js?hl=': 'window.grecaptcha = { ready: (run) => run(), execute: async (key) => `solved-${key}` };',
};
const findCaptchaScript = (url) => Object.entries(captchaScripts).find(([start]) => String(url).startsWith(start))?.[1];

// open makes a window that notes what must not happen in any page.
const open = async (where, options) => {
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, ...options });
  await context.route((url) => Boolean(findCaptchaScript(url)), (route) => route.fulfill({ contentType: 'text/javascript', body: findCaptchaScript(route.request().url()) }));
  const page = await context.newPage();
  page.on('console', (m) => m.type() === 'error' && !/status of (4|5)\d\d|ERR_FAILED/.test(m.text()) && fault(where, `console: ${m.text()}`));
  page.on('pageerror', (e) => fault(where, `script: ${e.message}`));
  page.on('request', (r) => { if (!r.url().startsWith(base) && !findCaptchaScript(r.url()) && !/^data:|^http:\/\/elsewhere\.test\//.test(r.url())) fault(where, `asks ${r.url()}`); });
  return { context, page, close: () => context.close() };
};
const must = (where, ok, what) => ok || fault(where, what);
const text = (page) => page.innerText('main');
// at is where a page is: one that a tree shows, or one of those that an application leads to.
const asked = ['busy', 'consent', 'post', 'wrong', 'userCode', 'wrongUserCode', 'deviceConsent', 'deviceApproved'];
const at = (shown) => (asked.includes(shown)
  ? `${base}/oauth2/authorize?client_id=plans&redirect_uri=${encodeURIComponent('http://elsewhere.test/back?a=1')}&state=${shown}` : `${base}/XUI/?service=${shown}`);

// Looks. Some pages go on by themselves where there is script.
const moving = ['Away', 'Binding', 'Device', 'Evaluate', 'IdP', 'Integrity', 'NewPasskey', 'Passkey', 'Protect', 'Signing', 'Soon', 'busy', 'post'];
const looks = {
  desk: {},
  phone: { viewport: { width: 320, height: 640 }, colorScheme: 'dark' },
  arabic: { viewport: { width: 390, height: 780 }, locale: 'ar' },
  plain: { javaScriptEnabled: false, colorScheme: 'dark', locale: 'de' },
};
// These looks change little: some pages stand for all.
const some = { arabic: ['Code', 'Login', 'Notes', 'Register', 'Stage', 'consent', 'deviceConsent'], plain: ['Login', 'Passkey', 'Poll', 'Register', 'Scan', 'consent', 'post'] };
await Promise.all(Object.entries(looks).map(async ([look, options]) => {
  const { page, close } = await open(look, { bypassCSP: true, ...options });
  for (const tree of [...trees, ...asked]) {
    if (look !== 'plain' && moving.includes(tree) || look in some && !some[look].includes(tree)) continue;
    const where = `${tree}, ${look}`;
    await page.goto(at(tree));
    if (folder) await page.screenshot({ path: `${folder}/${tree}-${look}.png`, fullPage: true });
    if (look === 'plain') continue; // the judges are scripts
    must(where, await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), 'scrolls sideways');
    if (look === 'arabic') continue;
    await page.evaluate(axe);
    const judged = look === 'desk' ? ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice'] : ['color-contrast', 'target-size'];
    const { violations } = await page.evaluate((only) => globalThis.axe.run({ runOnly: only }), judged);
    violations.forEach((v) => fault(where, `axe ${v.id}: ${v.nodes.map((n) => n.target).join(' ')}`));
  }
  await close();
}));

// What people do.
const login = async (page, name = 'bjensen') => {
  await page.fill('#IDToken1', name);
  await page.fill('#IDToken2', 'a secret');
};
const scene = async (where, act, options) => {
  const { context, page, close } = await open(where, options);
  try { await act(page, context); } catch (e) { fault(where, e.message.split('\n')[0]); }
  await close();
};

for (const javaScriptEnabled of [true, false]) {
  const how = javaScriptEnabled ? 'with script' : 'without';
  await scene(`log in ${how}`, async (page) => {
    await page.goto(`${base}/XUI/?service=Login`);
    await login(page);
    await page.keyboard.press('Enter');
    await page.waitForURL('**/console*');
    must(how, (await text(page)).includes('bjensen'), 'the page does not say who is signed in');
    await page.click('text=Sign out');
    await page.waitForSelector('text=You are signed out.');
  }, { javaScriptEnabled });
  await scene(`a wrong password ${how}`, async (page) => {
    await page.goto(`${base}/XUI/?service=Login`);
    await login(page, 'wrong');
    await page.keyboard.press('Enter');
    await page.waitForSelector('text=Incorrect username or password.');
    must(how, await page.inputValue('#IDToken1') === 'wrong' && await page.inputValue('#IDToken2') === '', 'name or password is not as it should be');
    must(how, await page.evaluate(() => document.activeElement.id) === 'IDToken2', 'the cursor is not in the password');
  }, { javaScriptEnabled });
  await scene(`back and corrected ${how}`, async (page) => {
    await page.goto(`${base}/XUI/?service=Name`);
    await page.fill('#IDToken1', 'wrong');
    await page.keyboard.press('Enter');
    await page.waitForSelector('text=Incorrect username or password.');
    await page.goBack();
    await page.fill('#IDToken1', 'bjensen');
    await page.keyboard.press('Enter');
    await page.waitForURL('**/console*');
  }, { javaScriptEnabled });
}
await scene('a double click', async (page) => {
  await page.goto(`${base}/XUI/?service=Login`);
  await login(page);
  await page.dblclick('button.first');
  await page.waitForURL('**/console*');
});
await scene('two tabs', async (page, context) => {
  const other = await context.newPage();
  for (const tab of [page, other]) await tab.goto(`${base}/XUI/?service=Login`);
  for (const tab of [page, other]) {
    await login(tab);
    await tab.keyboard.press('Enter');
    await tab.waitForURL('**/console*');
  }
});
await scene('a mailed link on another device', async (page) => {
  await page.goto(`${base}/XUI/?suspendedId=mailed`);
  await page.click('button.first');
  await page.waitForSelector('[name=IDToken1]');
  await page.reload();
  must('a mailed link', !(await text(page)).includes('has been used'), 'a reload uses the link again');
  await login(page);
  await page.keyboard.press('Enter');
  await page.waitForURL('**/console*');
}, { viewport: { width: 390, height: 780 } });
await scene('old links', async (page) => {
  await page.goto(`${base}/XUI/#/service/Code`);
  await page.waitForSelector('.code');
  await page.goto('about:blank');
  await page.goto(`${base}/XUI/?realm=/#login&service=Text`);
  await page.waitForSelector('text=Your department');
  await page.goto(`${base}/XUI/?service=Text#/service/Code`); // another in the same tab
  await page.waitForSelector('.code');
  await page.goto('about:blank');
  await page.goto(`${base}/XUI/#logout`);
  await page.waitForSelector('text=You are signed out.');
});
await scene('back after a form', async (page) => {
  for (const service of ['Name', 'Login']) {
    await page.goto(`${base}/XUI/?service=${service}`);
    for (const name of ['wrong', 'bjensen']) {
      await page.fill('#IDToken1', name);
      if (service === 'Login') await page.fill('#IDToken2', 'x');
      await page.keyboard.press('Enter');
      await page.waitForSelector(name === 'wrong' ? 'text=Incorrect username or password.' : 'text=You are signed in');
    }
    await page.goBack();
    await page.waitForSelector('main h1');
  }
  await page.goto(`${base}/console`);
  await page.click('text=Sign out');
  await page.click('text=Sign in again');
  await login(page, 'wrong');
  await page.keyboard.press('Enter');
  await page.waitForSelector('text=Incorrect username or password.');
  await page.click('text=Deutsch');
  await page.goBack();
  await login(page);
  await page.keyboard.press('Enter');
  await page.waitForURL('**/console*');
  for (let steps = 0; steps < 4; steps += 1) { // also past the page that has signed out
    await page.goBack();
    await page.waitForSelector('main h1');
  }
  await page.goto(`${base}/console`);
  must('back', (await text(page)).includes('bjensen'), 'going back signs out');
});
await scene('a link of another site', async (page, context) => {
  await page.goto(`${base}/XUI/?service=Login`);
  await login(page);
  await page.keyboard.press('Enter');
  await page.waitForURL('**/console*');
  for (const to of ['XUI/?arg=newsession', 'XUI/logout', 'UI/Logout', 'XUI/#logout', 'XUI/?service=Name#login&arg=newsession']) {
    await page.route('http://elsewhere.test/', (route) => route.fulfill({ contentType: 'text/html', body: `<a href="${base}/${to}">Go</a>` }));
    await page.goto('http://elsewhere.test/');
    await page.click('a');
    await page.waitForSelector('main h1');
    await page.waitForTimeout(300);
    const kept = (await context.cookies(base)).some((c) => c.name === 'iPlanetDirectoryPro' && c.value !== 'LOGOUT');
    must('a link of another site', kept, `${to} signs out`);
  }
});
for (const javaScriptEnabled of [true, false]) {
  await scene(`an application that asks, ${javaScriptEnabled ? 'with script' : 'without'}`, async (page) => {
    await page.route('http://elsewhere.test/**', (route) => route.fulfill({ contentType: 'text/html', body: `<p>${route.request().postData() || ''}` }));
    await page.goto(`${base}/XUI/?service=Login`);
    await login(page);
    await page.keyboard.press('Enter');
    await page.waitForURL('**/console*');
    for (const [button, decision] of Object.entries({ Allow: 'allow', Deny: 'deny' })) {
      await page.goto(at('consent'));
      must('consent', (await text(page)).includes('bjensen'), 'the page does not say who is signed in');
      await page.click(`button:text-is("${button}")`);
      await page.waitForURL(`http://elsewhere.test/back?a=1&*decision=${decision}`);
    }
    for (let times = 0; times < 2; times += 1) { // the second time so soon looks as if the first had led back
      await page.goto(at('post'));
      if (times || !javaScriptEnabled) await page.click('button:text-is("Continue")');
      await page.waitForURL('http://elsewhere.test/back?a=1');
      must('post', (await page.innerText('p')).includes('state=post'), 'the application gets nothing');
    }
    await page.goto(at('consent'));
    await page.click('text=Not you?');
    if (!javaScriptEnabled) await page.click('button');
    await page.waitForURL(at('consent'));
    must('somebody else', !(await text(page)).includes('bjensen'), 'the first is still signed in');
  }, { javaScriptEnabled });
}
await scene('a password to look at', async (page) => {
  await page.goto(`${base}/XUI/?service=Login`);
  await page.fill('#IDToken2', 'a secret');
  await page.click('text=Show');
  must('show', await page.getAttribute('#IDToken2', 'type') === 'text', 'the password stays hidden');
});
await scene('a password judged while it is typed', async (page) => {
  await page.goto(`${base}/XUI/?service=Policies`);
  await page.fill('#IDToken1', 'short');
  await page.keyboard.press('Tab');
  await page.waitForSelector('.fault:has-text("At least 8 characters.")');
  must('live', await page.locator('text=At least 8 characters.').count() === 1, 'the rule is shown twice');
  must('live', await page.getAttribute('#IDToken1', 'aria-invalid') === 'true', 'the field is not marked');
});
// What is judged beside the form never keeps it from being sent.
for (const [how, judge] of Object.entries({ hangs: () => {}, fails: (route) => route.abort(), 'comes late': (route) => setTimeout(() => route.continue().catch(() => {}), 1500) })) {
  for (const send of ['click', 'Enter']) {
    await scene(`a judgement that ${how}, ${send}`, async (page) => {
      await page.route('**/XUI/**', (route) => (/live=/.test(route.request().postData()) ? judge(route) : route.continue()));
      await page.goto(`${base}/XUI/?service=Policies`);
      await page.click('#IDToken1');
      await page.keyboard.type('long enough');
      await (send === 'click' ? page.click('button.first') : page.keyboard.press('Enter'));
      await page.waitForURL('**/console*', { timeout: 5000 });
    });
  }
}
await scene('a fault that goes while a button is pressed', async (page) => {
  await page.goto(`${base}/XUI/?service=Policies`);
  await page.fill('#IDToken1', 'first try');
  await page.keyboard.press('Tab');
  await page.waitForSelector('.fault');
  await page.route('**/XUI/**', async (route) => {
    if (!/live=/.test(route.request().postData())) { await route.continue(); return; }
    const reply = await route.fetch();
    await route.fulfill({ response: reply, body: (await reply.text()).replace(/<p class="fault".*?<\/p>/, '') });
  });
  await page.fill('#IDToken1', 'second try');
  const { x, y, width, height } = await page.locator('button.first').boundingBox();
  await page.mouse.move(x + width / 2, y + height - 3);
  const judged = page.waitForResponse((r) => /live=/.test(r.request().postData()));
  await page.mouse.down();
  await judged;
  await page.waitForTimeout(100);
  await page.mouse.up();
  await page.waitForURL('**/console*', { timeout: 5000 });
});
for (const [tree, token] of Object.entries({ ReCaptcha: 'solved', Score: 'solved-site' })) {
  await scene(`the CAPTCHA of ${tree}`, async (page) => {
    await page.goto(`${base}/XUI/?service=${tree}`);
    await page.fill('#IDToken1', 'bjensen');
    if (tree === 'ReCaptcha') {
      await page.click('button.first');
      await page.waitForSelector('text=Please confirm that you are not a robot.');
      await page.click('text=I am human');
    }
    const posted = page.waitForRequest((r) => r.method() === 'POST');
    await page.click('button.first');
    must(tree, new URLSearchParams((await posted).postData()).get('IDToken2') === token, 'the form does not have the token');
    await page.waitForURL('**/console*');
  });
}
await scene('a CAPTCHA that a content blocker stops', async (page) => {
  await page.route((url) => Boolean(findCaptchaScript(url)), (route) => route.abort());
  await page.goto(`${base}/XUI/?service=Score`);
  await page.waitForSelector('[role=alert]:has-text("could not be loaded")');
});
await scene('a server that was busy', async (page) => {
  await page.goto(`${base}/XUI/?service=Login`);
  await login(page, 'busy');
  await page.keyboard.press('Enter');
  await page.waitForSelector('text=We cannot sign you in');
  await page.waitForURL('**/console*', { timeout: 15000 });
});
await scene('somebody confirms elsewhere', async (page) => {
  await page.goto(`${base}/XUI/?service=Soon`);
  await page.waitForURL('**/console*', { timeout: 15000 });
});
for (const tree of ['NewPasskey', 'Passkey']) {
  await scene(tree, async (page, context) => {
    const devtools = await context.newCDPSession(page);
    await devtools.send('WebAuthn.enable');
    const { authenticatorId } = await devtools.send('WebAuthn.addVirtualAuthenticator', {
      options: { protocol: 'ctap2', transport: 'internal', hasResidentKey: true, hasUserVerification: true, isUserVerified: true, automaticPresenceSimulation: true },
    });
    if (tree === 'Passkey') {
      const { privateKey } = await crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, true, ['sign']);
      const key = Buffer.from(await crypto.subtle.exportKey('pkcs8', privateKey)).toString('base64');
      await devtools.send('WebAuthn.addCredential', { authenticatorId, credential: { credentialId: 'AQID', isResidentCredential: true, rpId: 'localhost', privateKey: key, userHandle: 'YmplbnNlbg==', signCount: 0 } });
    }
    await page.goto(`${base}/XUI/?service=${tree}`);
    await page.waitForURL('**/console*');
  });
}
await browser.close();
faults.forEach((line) => console.log(line));
console.log(`${trees.length} pages in ${Object.keys(looks).length} looks, ${faults.length} faults`);
process.exit(faults.length ? 1 : 0);
