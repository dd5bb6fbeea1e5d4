// People with browsers: with a click, by keyboard alone, on a phone, and without script.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { chromium } from 'playwright-core';

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core'), 'utf8');
const faults = [];
export const must = (ok, what) => { if (!ok) throw new Error(what); };

const ways = {
  click: {},
  keyboard: { keys: true },
  phone: { options: { viewport: { width: 360, height: 640 }, hasTouch: true, isMobile: true } },
  plain: { options: { javaScriptEnabled: false } },
};
const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] });

// person is somebody with a browser who goes one way.
const person = async (base, way, { options, keys }) => {
  const context = await browser.newContext({ ...options, bypassCSP: way === 'click' });
  const page = await context.newPage();
  page.setDefaultTimeout(25000);
  page.on('pageerror', (e) => faults.push(`${way}: script: ${e.message}`));
  const judged = new Set();
  // sees waits for a page by its title, and has each judged once.
  const sees = async (title) => {
    await page.waitForSelector(`h1:has-text("${title}")`);
    if (way !== 'click' || judged.has(title)) return;
    judged.add(title);
    await page.evaluate(axe);
    const { violations } = await page.evaluate(() => globalThis.axe.run());
    violations.forEach((v) => faults.push(`${title}: axe ${v.id}: ${v.nodes.map((n) => n.target).join(' ')}`));
  };
  // press presses a button or a link, to which a keyboard leads by Tab.
  const press = async (text, within = 'body') => {
    const at = page.locator(within).locator('button:visible, a:visible').filter({ hasText: text }).first();
    await at.waitFor();
    if (!keys) { await (options?.hasTouch ? at.tap() : at.click()); return; }
    const there = () => at.evaluate((e) => e === document.activeElement);
    for (let i = 0; i < 60 && !await there(); i += 1) await page.keyboard.press('Tab');
    must(await there(), `Tab does not lead to ${text}`);
    await page.keyboard.press('Enter');
  };
  // types fills the fields that can be seen, and sends them by Enter.
  const types = async (...values) => {
    const fields = page.locator('form input:not([type=hidden]):not([type=checkbox]):visible');
    await fields.nth(values.length - 1).waitFor();
    for (const [i, value] of values.entries()) {
      await fields.nth(i).focus();
      await page.keyboard.press('Control+A');
      await page.keyboard.type(value);
    }
    await page.keyboard.press('Enter');
  };
  return { page, context, sees, press, types, opens: (path) => page.goto(base + path) };
};

// live has one of each way, or of only some, lead a life at a server, and ends the program.
export const live = async (base, life, only) => {
  for (const [way, how] of Object.entries(ways)) {
    if (only && !only.split(',').includes(way)) continue;
    const me = await person(base, way, how);
    try { await life(way, me); console.log(`${way}: well`); } catch (e) {
      faults.push(`${way}: ${e.stack.split('\n').filter((line) => !/node_modules/.test(line)).slice(0, 4).join('\n')}\n  ${me.page.url()}\n  ${await me.page.innerText('main').catch(() => '')}`);
    }
    await me.context.close();
  }
  await browser.close();
  for (const f of faults) console.log(f);
  process.exit(faults.length ? 1 : 0);
};
