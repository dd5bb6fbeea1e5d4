// Try it and the Tests tab: a login by keyboard, saved as a test, and a failing test.
export default async ({ page, open, press, check, expect }) => {
  const pressEnter = () => Promise.all([page.waitForEvent('load'), page.keyboard.press('Enter')]);

  await open('/journeys/view?name=Login&draft=1');
  await page.locator('.diagram').getByRole('link', { name: 'Code (OATH' }).first().click();
  await page.getByRole('link', { name: 'Show the page' }).click();
  await page.locator('.panel .login-page').waitFor();
  await check('preview');

  await press('Try it');
  for (const [id, text] of [['IDToken1', 'totp'], ['IDToken2', 'Try-it-2468']]) {
    await page.locator(`#${id}:focus`).waitFor();
    await page.keyboard.type(text);
    await page.keyboard.press('Tab');
  }
  await pressEnter();
  await page.locator('.login-page input:focus').waitFor();
  await page.keyboard.type('000000');
  await pressEnter();
  expect('the path shows the retry', await page.locator('.node.on-path').count() === 4);
  await check('code');
  await press('Enter the current TOTP code');
  await page.locator('#try-result.good:focus').waitFor();
  await page.goBack({ waitUntil: 'commit' });
  await page.getByRole('button', { name: 'Enter the current TOTP code' }).waitFor();
  await page.waitForLoadState();
  await page.goForward({ waitUntil: 'commit' });
  await page.locator('#try-result.good:focus').waitFor();
  await page.waitForLoadState();
  await page.getByLabel('Name of the test').fill('accepts a code at the second attempt');
  await pressEnter();

  const file = page.getByLabel('Test file');
  await file.fill(`${await file.inputValue()}\n  - {name: accepts a locked user, steps: [[locked, Try-it-2468]]}`);
  await press('Save and run');
  await page.getByText('1 of 2 tests passed').waitFor();
  await check('tests');
};
