// Helpers for tests of the admin console. If PICTURES names a directory, screenshots are saved there.
// If LONG is set, accessibility is checked in every combination of width and color scheme.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { chromium } from 'playwright-core';

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core'), 'utf8');
const widths = [390, 768, 1360, 1920];
const pictured = [[1360, 'light'], [390, 'dark']];
const audited = process.env.LONG ? widths.flatMap((width) => [[width, 'light'], [width, 'dark']]) : pictured;

// findViolations runs axe through the developer tools, which the page's security policy does not restrict.
// Frames are left out, because they hold previews of pages that have their own tests.
async function findViolations (page) {
  const devtools = await page.context().newCDPSession(page);
  const evaluate = (expression) => devtools.send('Runtime.evaluate', { expression, awaitPromise: true, returnByValue: true });
  if (!(await evaluate('"axe" in window')).result.value) await evaluate(axe);
  const { result } = await evaluate('axe.run({ iframes: false, resultTypes: ["violations"] }).then((r) => r.violations.map((v) => `${v.id}: ${v.nodes[0].html}`))');
  await devtools.detach();
  return result.value;
}

// openConsole starts a browser and signs in to the console as "chief". name prefixes the screenshots.
export async function openConsole (base, password, name) {
  const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] });
  const failures = [];

  // newPage returns a page in a new browser profile. Script errors and policy violations fail the test.
  const newPage = async () => {
    const page = await (await browser.newContext({ viewport: { width: 1360, height: 900 } })).newPage();
    page.setDefaultTimeout(60000);
    page.on('pageerror', (error) => failures.push(`${page.url()}: ${error.message}`));
    page.on('console', (message) => /Content.Security.Policy/i.test(message.text()) && failures.push(`${page.url()}: ${message.text()}`));
    return page;
  };

  // signIn returns a new page that shows the console to a user of the top-level realm.
  const signIn = async (username) => {
    const page = await newPage();
    await page.goto(`${base}/operate`);
    await page.fill('#IDToken1', username);
    await page.fill('#IDToken2', password);
    await page.keyboard.press('Enter');
    await page.waitForSelector('header.top');
    return page;
  };
  const page = await signIn('chief');

  // check reports axe violations and sideways scrolling of the page as it is now.
  const check = async (label, target = page) => {
    await target.waitForLoadState();
    const show = async (width, colorScheme) => {
      await target.setViewportSize({ width, height: 900 });
      await target.emulateMedia({ colorScheme });
    };
    for (const width of widths) {
      await show(width, 'light');
      if (await target.evaluate(() => document.documentElement.scrollWidth > innerWidth)) failures.push(`${label}: scrolls sideways at ${width} px`);
    }
    for (const [width, scheme] of audited) {
      await show(width, scheme);
      for (const violation of await findViolations(target)) failures.push(`${label} (${width} px, ${scheme}): ${violation}`);
    }
    for (const [width, scheme] of process.env.PICTURES ? pictured : []) {
      await show(width, scheme);
      await target.screenshot({ path: `${process.env.PICTURES}/${name}-${label.replaceAll(/\W+/g, '-')}-${width}.png`, fullPage: true });
    }
    await show(1360, 'light');
  };

  const tools = {
    base, password, page, newPage, signIn, check,
    // open goes to a path of the console, such as "/users?realm=/".
    open: (path) => page.goto(`${base}/operate${path}`),
    // press clicks the button or link with this name in the page's content, and waits for the next page.
    press: (label, target = page) => Promise.all([
      target.waitForEvent('load'),
      target.getByRole('main').getByRole('button', { name: label, exact: true }).or(target.getByRole('main').getByRole('link', { name: label, exact: true })).first().click(),
    ]),
    // api calls the REST API as "chief", to prepare data. path is relative to /json/.
    api: async (method, path, data) => {
      const response = await page.request.fetch(`${base}/json/${path}`, { method, data, headers: { 'X-Requested-With': 'test' } });
      if (!response.ok()) throw new Error(`${method} ${path}: ${response.status()} ${await response.text()}`);
      return response;
    },
    expect: (description, ok) => ok || failures.push(description),
  };

  // run calls test with the tools, and exits with status 1 if anything has failed.
  const run = async (test) => {
    try {
      await test(tools);
    } catch (error) {
      failures.push(error.stack, `${page.url()} shows: ${await page.innerText('body').catch(String)}`);
    }
    await browser.close();
    for (const failure of failures) console.log(failure);
    process.exit(failures.length ? 1 : 0);
  };
  return { run };
}
