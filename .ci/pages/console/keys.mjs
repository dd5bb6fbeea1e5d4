// The keys screen. A rotation retains the viewer's session, and a revocation ends it.
export default async ({ page, open, press, check, expect }) => {
  await open('/settings');
  await press('Key rotation');
  await press('Rotate keys');
  await check('rotate');
  await press('Rotate keys');
  await page.reload();
  expect('there are two generations', /2 active[^]*1 accepted/.test(await page.innerText('tbody tr')));
  await check('list');
  await press('Revoke leaked keys');
  await check('revoke');
  await page.getByLabel('I understand').check();
  await press('Revoke keys');
  await page.waitForSelector('#IDToken1');
};
