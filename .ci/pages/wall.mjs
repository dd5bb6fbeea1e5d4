// Looks at the admin console as it lives (http/console, TestBrowser): in each scene and
// view, on a desk, a phone and a wall; and goes on using it while it updates itself.
//
//   node wall.mjs BASE [PICTURES]     PICTURES is a folder for what it sees
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { chromium } from 'playwright-core';

const [base, pictures] = process.argv.slice(2);
const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core'), 'utf8');
const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] });
const faults = [];
const check = (what, ok) => { if (!ok) faults.push(what); };

const open = async (who, options = {}) => {
  const context = await browser.newContext({ viewport: { width: 1280, height: 900 }, ...options });
  const page = await context.newPage();
  page.setDefaultTimeout(15000);
  page.on('pageerror', (e) => faults.push(`script: ${e.message}`));
  page.on('console', (m) => m.type() === 'error' && !/status of (40[14]|503)|ERR_FAILED/.test(m.text()) && faults.push(`console: ${m.text()}`));
  await page.goto(`${base}/as?name=${who}`);
  return page;
};
const scene = (page, is) => page.request.get(`${base}/scene?name=${is}`);

// axe goes past the page's policy, as a browser's own tools do.
const judge = async (page, where) => {
  const devtools = await page.context().newCDPSession(page);
  const { result } = await devtools.send('Runtime.evaluate', {
    expression: `${axe}; axe.run().then((r) => JSON.stringify(r.violations.map((v) => v.id + ' ' + v.nodes[0].html)))`, awaitPromise: true, returnByValue: true,
  });
  for (const found of JSON.parse(result.value)) faults.push(`${where}: ${found}`);
  if (pictures) await page.screenshot({ path: `${pictures}/${where.replaceAll(/\W+/g, '-')}.png`, fullPage: !where.startsWith('wall') });
};

const views = { cluster: '/cluster', search: '?q=10.1.0.0/16', people: '?q=ann', user: '?user=anna', nobody: '?user=annabell', login: '?login=9f3a0000' };
const looks = {
  desk: {}, night: { colorScheme: 'dark' },
  phone: { viewport: { width: 320, height: 640 } }, 'phone at night': { viewport: { width: 390, height: 844 }, colorScheme: 'dark' },
  wall: { viewport: { width: 1920, height: 1080 }, colorScheme: 'dark' }, 'wall by day': { viewport: { width: 1920, height: 1080 } },
};
for (const [look, options] of Object.entries(looks)) {
  const page = await open('chief', options);
  const wall = look.startsWith('wall');
  for (const is of ['', 'member-down', 'seven-members', 'quiet', 'election']) {
    await scene(page, is);
    await page.goto(`${base}/am/operate`);
    if (wall) {
      await page.click('[data-wall]');
      await page.waitForSelector('.wall');
      const [size, end] = await page.evaluate(() => [parseFloat(getComputedStyle(document.querySelector('h1')).fontSize), document.querySelector('.figures').getBoundingClientRect().bottom]);
      check(`${look}, ${is}: the first line is ${size}px high, and the figures end at ${end}`, size >= 60 && end <= 1080);
    }
    await judge(page, `${look}, ${is || 'well'}`);
    for (const width of look === 'desk' ? [320, 390, 600, 721, 900, 1280, 1920] : []) {
      await page.setViewportSize({ width, height: 900 });
      check(`${is}: at ${width}px the page scrolls sideways`, await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
    }
    if (wall) await page.evaluate(() => document.exitFullscreen());
  }
  for (const [name, path] of wall ? [] : Object.entries(views)) {
    await page.goto(`${base}/am/operate${path}`);
    for (const closed of await page.locator('main summary').all()) await closed.press('Enter'); // an open menu may cover the next one
    check(`${look}, ${name} scrolls sideways`, await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
    await judge(page, `${look}, ${name}`);
  }
  await page.context().close();
}

// What somebody does with the page stays as it is while the page goes on.
{
  const page = await open('chief');
  await page.clock.install();
  const alone = [];
  page.on('request', (r) => r.resourceType() === 'fetch' && alone.push(r.headers()['x-refresh'] === 'idle'));
  const goesOn = async () => { const fetched = page.waitForResponse((r) => r.request().resourceType() === 'fetch'); await page.clock.runFor(6000); await (await fetched).finished(); };
  await scene(page, '');
  await page.goto(`${base}/am/operate`);
  await goesOn();
  const place = await page.evaluate(() => {
    const row = document.querySelectorAll('.logins tbody tr')[9];
    row.scrollIntoView({ block: 'center' });
    row.querySelector('.result a').focus({ preventScroll: true });
    getSelection().selectAllChildren(row.querySelector('.user'));
    window.was = row;
    return [row.getBoundingClientRect().top, String(getSelection())];
  });
  await scene(page, 'new-failure');
  await page.mouse.move(5, 5);
  await goesOn();
  await page.waitForSelector('bdi:text-is("newcomer")', { state: 'attached' });
  const now = await page.evaluate(() => [window.was.getBoundingClientRect().top, String(getSelection()), window.was.contains(document.activeElement)]);
  check(`a row was at ${place}, and is at ${now}`, Math.abs(now[0] - place[0]) < 2 && now[1] === place[1] && now[2]);
  check(`requests that nobody has led to: ${alone}`, alone[0] && !alone[1]);

  // A wall does not show yesterday's green.
  await page.route('**/operate', (r) => r.fulfill({ status: 503, contentType: 'text/html', body: '<h1>This member starts.</h1>' }));
  await page.clock.runFor(6000);
  await page.waitForSelector('#stale:has-text("This member starts.")');
  await page.unroute('**/operate');
  await page.clock.runFor(6000);
  await page.waitForSelector('#stale', { state: 'hidden' });
  await page.route('**/operate', (r) => r.abort());
  await page.clock.runFor(30000);
  await page.waitForSelector('#stale:has-text("Not up to date since")');
  await judge(page, 'desk, late');
  await page.click('[data-wall]');
  await page.waitForSelector('.wall');
  await judge(page, 'wall, late');
  await page.evaluate(() => document.exitFullscreen());
  await page.unroute('**/operate');
  await page.clock.runFor(6000);
  await page.waitForSelector('#stale', { state: 'hidden' });
  await page.evaluate(() => { window.seen = []; new MutationObserver(() => window.seen.push(document.documentElement.className)).observe(document.documentElement, { attributes: true }); });
  await page.clock.fastForward(8 * 3600 * 1000); // it sleeps
  await page.clock.runFor(2000);
  await page.waitForFunction(() => window.seen.some((classes) => classes.includes('stale')) && !document.documentElement.classList.contains('stale'));
  await page.context().clearCookies();
  await page.clock.runFor(6000);
  await page.waitForSelector('#stale:has-text("Signed out since") a:visible');
  check('who is signed out still sees users', !await page.innerText('[data-live]'));
  await page.context().close();
}

// The night is that of the reader.
for (const timezoneId of ['America/Los_Angeles', 'Asia/Tokyo']) {
  const page = await open('chief', { timezoneId });
  await page.goto(`${base}/am/operate?q=10.1.0.0/16`);
  await page.click('a:has-text("Last night")');
  await page.waitForSelector('[aria-current]:has-text("Last night")');
  const night = await page.evaluate(() => ['since', 'until'].map((name) => new Date(new URL(location.href).searchParams.get(name))).map((at) => [at.getHours(), (Date.now() - at) / 3600000]));
  check(`${timezoneId}: last night is ${night}`, night[0][0] === 18 && night[0][1] >= 0 && night[0][1] <= 25 && night[1][0] === 8);
  check('the fields have another time', (await page.locator('[name=since]').inputValue()).endsWith('T18:00'));
  await page.context().close();
}

// Help by the keyboard alone, and without script.
for (const javaScriptEnabled of [true, false]) {
  const page = await open('helper', { javaScriptEnabled });
  await scene(page, 'locked');
  await page.goto(`${base}/am/operate?user=anna`);
  const press = async (name) => {
    for (let i = 0; i < 60; i++) {
      await page.keyboard.press('Tab');
      if (await page.locator(':focus').innerText().catch(() => '') === name) { await page.keyboard.press('Enter'); return; }
    }
    faults.push(`no key leads to ${name}`);
  };
  await press('Unlock anna');
  await page.waitForSelector('[role=status]:has-text("The account was unlocked.")');
  await press('Remove');
  await press('Remove device');
  await page.waitForSelector('[role=status]:has-text("The device was removed, and all sessions were revoked.")');
  await press('Reset password');
  await press('Create a temporary password');
  await page.waitForSelector('output');
  check('the new password is not to be read out', /^[A-Z][a-z]+-[A-Z][a-z]+-\d\d$/.test(await page.innerText('output')));
  if (javaScriptEnabled) await judge(page, 'desk, password');
  await page.context().close();
}
await browser.close();
for (const f of faults) console.log(f);
process.exit(faults.length ? 1 : 0);
