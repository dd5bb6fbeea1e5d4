// Opens a page of an application that asks who is signed in, and signs in where it leads
// (cmd/internal/e2e, TestAMSDKAppInABrowser).
//
//   node app.mjs PAGE USER PASSWORD
import { chromium } from 'playwright-core';

const [app, user, password] = process.argv.slice(2);
const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] });
const page = await browser.newPage();
page.setDefaultTimeout(15000);
page.on('console', (m) => console.log(m.text()));
await page.goto(app);
await page.fill('#IDToken1', user);
await page.fill('#IDToken2', password);
await page.keyboard.press('Enter');
await page.waitForURL(app);
await page.waitForSelector(`#user:text-is("${user}")`);
await browser.close();
