// The journeys screen: the list, the diagram with its script and without it, and the path of a login.
export default async ({ base, page, open, press, check, api, expect }) => {
  const id = (n) => `00000000-0000-4000-8000-${String(n).padStart(12, '0')}`;
  const [success, failure] = ['70e691a5-1e33-4ac3-a356-e7b6d60d92e0', 'e301438c-0bd0-429c-ab0c-66126501069a'];
  const node = (name) => page.locator('.diagram').getByRole('link', { name });
  const panelShows = (text) => page.locator('.panel').getByText(text).first().waitFor();
  const width = () => page.locator('.diagram').evaluate((svg) => svg.getBoundingClientRect().width);
  const scrolled = () => page.locator('.canvas').evaluate((canvas) => canvas.scrollLeft);

  const name = 'A journey with a long name, which calls Login and has a node of an unsupported type';
  const nodes = {}, configs = {};
  for (let i = 0; i < 12; i++) {
    const nodeType = ['InnerTreeEvaluatorNode', 'AcmeRiskNode'][i] ?? 'DataStoreDecisionNode';
    nodes[id(i)] = { nodeType, displayName: `Step ${i} with a name that is too long`, connections: { true: i < 11 ? id(i + 1) : success, false: i % 3 === 2 ? id(i - 1) : failure } };
    configs[id(i)] = { _id: id(i), _type: { _id: nodeType }, ...(i === 0 && { tree: 'Login' }) };
  }
  await api('PUT', `realms/root/realm-config/sojourn/journeys/${encodeURIComponent(name)}?force=true`, { tree: { _id: name, entryNodeId: id(0), nodes }, nodes: configs });

  await open('/journeys');
  await check('list');
  await press(name);
  await check('wide diagram');
  const opened = await width();
  await page.mouse.move(700, 800);
  await page.mouse.down();
  await page.mouse.move(400, 800, { steps: 3 });
  await page.mouse.up();
  expect('dragging moves the diagram', await scrolled() >= 290);
  await page.getByRole('button', { name: 'Fit' }).click();
  expect('a wide journey opens at a readable size, and fits on request', opened > 3000 && await width() <= 1000);
  await page.locator('.canvas').press('1');
  expect('the key 1 restores the size', await width() === opened);
  await node('Inner journey Login').click();
  await page.locator('h1', { hasText: /^Login$/ }).waitFor();
  expect('the breadcrumb leads back', await page.locator('.trail').getByRole('link', { name }).isVisible());

  await open('/journeys/view?name=Login');
  await node('Code (OATH').press('Enter');
  await panelShows('Recovery code');
  await page.locator('.panel:focus').waitFor();
  await check('selected node');
  await page.keyboard.press('Escape');
  await panelShows('About this journey');
  await page.locator('.node a:focus').waitFor();
  await node('Sign in (Page)').click();
  await panelShows('On this page');
  await press('List');
  await check('list view');

  const plain = await (await page.context().browser().newContext({ javaScriptEnabled: false, storageState: await page.context().storageState() })).newPage();
  await plain.goto(`${base}/operate/journeys/view?name=Login`);
  await plain.locator('.diagram').getByRole('link', { name: 'Try again (Retry' }).click();
  await plain.locator('.panel').getByText('Limits the number of retries').first().waitFor();

  const anonymous = await page.context().browser().newContext();
  await anonymous.request.post(`${base}/json/authenticate`, { headers: { 'X-Requested-With': 'test', 'X-OpenAM-Username': 'anna', 'X-OpenAM-Password': 'wrong' } });
  await open('?user=anna');
  await press('wrong password');
  await press('Show the path');
  expect('the path ends at a failure tag', await page.locator('.tag.failure.on-path').count() === 1);
  await check('login path');

  await open('/journeys/view?name=Login');
  await press('24 hours');
  await check('counts');
  await page.locator('.diagram a[id^=count-]').first().click();
  await page.getByRole('link', { name: 'wrong password' }).first().waitFor();
  await check('logins of a count');
};
