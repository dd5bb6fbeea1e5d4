// The pages that belong to no single screen: the overview, the cluster, search results and error pages.
export default async ({ page, open, check, signIn }) => {
  await check('overview');
  await page.click('.realms summary');
  await check('realm menu');
  await open('/cluster');
  await check('cluster');
  await open('?q=nobody');
  await check('empty search');
  await open('/no-such-page');
  await check('unknown page');
  await check('no role', await signIn('anna'));
};
