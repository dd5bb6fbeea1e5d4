// The pages that belong to no single screen: the overview, the cluster, search results and error pages.
export default async ({ page, open, press, check, signIn, expect }) => {
  await check('overview');
  await page.setViewportSize({ width: 1280, height: 900 });
  await page.$eval('.account bdi', (name) => { name.textContent = 'a.long.name@example.com'; });
  expect('the header has one row at 1280 px', (await page.locator('header.top').boundingBox()).height < 60);
  await page.click('.realms summary');
  await check('realm menu');
  await open('/cluster');
  await check('cluster');
  await press('Backup');
  await check('backup');
  await open('?q=login');
  await check('search');
  await open('?q=nobody');
  await check('empty search');
  await open('/no-such-page');
  await check('unknown page');
  await check('no role', await signIn('anna'));
};
