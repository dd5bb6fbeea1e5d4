// Plays an administrator who adds a retry limit to the journey Login, tries it, publishes it and rolls it back
// (cmd/internal/e2e, TestEditorTour).
//
//   node editor-tour.mjs BASE PASSWORD mouse|keyboard
import { openConsole } from './console-browser.mjs';
import { askTest, operate } from './console-person.mjs';

const [base, password, inputDevice] = process.argv.slice(2);
const testPassword = 'Try-it-2468';

const session = await openConsole(base, password, `editor-tour-${inputDevice}`);
await session.run(async ({ page, newPage, check, expect }) => {
  const admin = operate(page, inputDevice), panel = page.locator('.panel');
  const node = (name) => page.locator('.diagram').getByRole('link', { name }).first();
  const waitForPanel = async (name) => {
    await panel.getByRole('heading', { name, exact: true }).waitFor();
    await page.locator('.workspace:not([aria-busy])').waitFor();
  };
  const findHandle = (outcome) => page.locator(`.node.selected .handle[data-outcome=${outcome}]`);
  // One of the two runs is enough for axe, because both see the same pages.
  const audit = (label) => inputDevice === 'mouse' && check(label);

  await admin.openTab('Journeys');
  await admin.follow(page.getByRole('link', { name: 'Login', exact: true }));
  await admin.press('Edit');
  await admin.activate(node('Check (Identity'), 'Enter');
  await waitForPanel('Check');
  await admin.activate(inputDevice === 'mouse' ? findHandle('FALSE') : panel.getByRole('link', { name: 'Add a node after False' }), 'Enter');
  await page.locator('#type-search:focus').waitFor();
  await page.keyboard.type('retry');
  await admin.activate(page.locator('.catalog .best'), 'Enter');
  await waitForPanel('Retry Limit Decision');
  await admin.type('Name', 'Again');
  await admin.type('Retry Limit', '2');
  await admin.select('Save Retry Limit to User');
  if (inputDevice === 'mouse') {
    await page.getByRole('button', { name: 'Fit' }).click();
    await findHandle('Retry').dragTo(node('Sign in (Page)'));
  } else {
    await admin.activate(panel.getByLabel('Retry', { exact: true }));
    await page.keyboard.type('Sign');
    await admin.activate(panel.getByRole('button', { name: 'Apply' }), 'Enter');
  }
  await page.locator('.edge title', { hasText: 'Again: Retry → Sign in' }).waitFor({ state: 'attached' });
  await waitForPanel('Again');
  await audit('draft');

  await admin.press('Try it');
  for (const typed of ['wrong', testPassword]) {
    await admin.typeInto(page.locator('#IDToken1'), 'plain');
    await admin.typeInto(page.locator('#IDToken2'), typed);
    await admin.follow(page.locator('.login-page .primary'));
  }
  await page.getByText('The login has succeeded').waitFor();
  await audit('try it');
  await admin.type('Name of the test', 'allows a second attempt');
  await admin.press('Save as a test');
  await page.getByText('1 of 1 test').waitFor();

  await admin.press('Review and publish');
  await page.getByText('1 of 1 pass').waitFor();
  await page.getByText('No new findings').waitFor();
  await audit('review');
  await admin.type('Note', 'Allow two more attempts');
  await admin.follow(page.getByRole('button', { name: /^Publish/ }));
  await page.getByRole('status').getByText('version 2').waitFor();
  await askTest('run the stored tests');

  const userPage = await newPage(), user = operate(userPage, inputDevice);
  await userPage.goto(`${base}/XUI/`);
  for (const typed of ['wrong', password]) {
    await user.typeInto(userPage.locator('#IDToken1'), 'ann');
    await user.typeInto(userPage.locator('#IDToken2'), typed);
    await user.follow(userPage.locator('button.first'));
  }
  expect('the user signs in at the second attempt', await userPage.locator('#IDToken2').count() === 0);
  await page.locator('.node', { hasText: 'Again (Retry' }).filter({ hasNotText: 'Try again' }).getByRole('link', { name: /^Retry: 1\./ }).waitFor();
  await audit('counts');

  // answerLogin submits a password to a login over REST, and returns the status and the next step.
  const { request } = await newPage();
  const answerLogin = async (step, typed, username = 'ann') => {
    for (const [i, value] of step ? [username, typed].entries() : []) step.callbacks[i].input[0].value = value;
    const response = await request.post(`${base}/json/authenticate`, { headers: { 'X-Requested-With': 'test' }, data: step ?? {} });
    return { status: response.status(), ...await response.json() };
  };
  let inProgress = await answerLogin(await answerLogin(), 'wrong');

  await admin.press('History');
  await page.getByText('Allow two more attempts').waitFor();
  await audit('history');
  await admin.press('Roll back to version 1');
  await admin.select('I understand that this affects my own access');
  await audit('rollback');
  await admin.follow(page.getByRole('button', { name: 'Roll back' }));
  await page.getByText('Version 1 was restored as version 3').waitFor();

  // A member may apply the rollback a moment after the one that has stored it.
  for (let attempt = 0; (await answerLogin(await answerLogin(), 'wrong', 'unknown')).status !== 401; attempt++) {
    if (attempt === 50) throw new Error('new logins still have the retry limit');
    await page.waitForTimeout(200);
  }
  inProgress = await answerLogin(inProgress, 'wrong');
  expect('the login in progress still has the retry limit', inProgress.status === 200);
  expect('the login in progress succeeds', Boolean((await answerLogin(inProgress, password)).tokenId));
});
