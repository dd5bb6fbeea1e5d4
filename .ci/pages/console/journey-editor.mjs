// The journey editor: adding, dragging, the side panel and undo, with the script and without it.
export default async ({ base, page, open, press, check, expect }) => {
  const node = (name) => page.locator('.diagram').getByRole('link', { name }).first();
  const panel = page.locator('.panel');
  const settled = () => page.locator('.workspace:not([aria-busy])').waitFor();
  const hasEdge = async (title) => await settled().then(() => page.locator('.edge title', { hasText: title }).count()) === 1;
  const centerOf = async (locator) => locator.boundingBox().then(({ x, y, width, height }) => [x + width / 2, y + height / 2]);
  const drag = async (outcome, target) => {
    await settled();
    const handle = page.locator(`.node.selected .handle[data-outcome=${outcome}]`);
    await handle.scrollIntoViewIfNeeded();
    const [x, y] = await centerOf(handle);
    await page.mouse.move(x, y);
    await page.mouse.down();
    await page.mouse.move(x - 20, y - 20);
    await page.mouse.move(...await centerOf(target));
    await page.mouse.up();
  };

  await open('/journeys/view?name=Login');
  await press('Edit');
  await check('draft');
  await page.getByRole('button', { name: 'Fit' }).click();
  await page.locator('.handle[data-from=""]').click();
  await panel.getByText('The journey will start with the new node').waitFor();
  await check('node types');
  await page.locator('#type-search').fill('retry');
  await page.keyboard.press('Enter');
  await panel.getByLabel('Retry Limit', { exact: true }).fill('many');
  await node('Sign in (Page)').click();
  await panel.locator('[aria-invalid]:focus').waitFor();
  await check('rejected attribute');
  await panel.getByLabel('Retry Limit', { exact: true }).fill('7');

  await drag('Reject', page.locator('.ends .chip', { hasText: 'Failure' }));
  await page.locator('.node.selected .tag.failure').waitFor();
  expect('dragging applies the panel first', await panel.getByLabel('Retry Limit', { exact: true }).inputValue() === '7');
  await drag('Reject', node('Sign in (Page)'));
  expect('dragging connects an outcome', await hasEdge('Reject → Sign in'));
  await page.keyboard.press('Control+z');
  expect('Ctrl+Z undoes the connection', !await hasEdge('Reject → Sign in'));
  await page.keyboard.press('Control+Shift+z');
  expect('Ctrl+Shift+Z repeats it', await hasEdge('Reject → Sign in'));

  await page.route('**/operate/journeys/view*', (route) => route.abort(), { times: 1 });
  await panel.getByLabel('Name', { exact: true }).fill('Limit');
  await page.keyboard.press('Enter');
  await page.getByRole('alert').getByText('The server did not respond').waitFor();
  await panel.getByRole('button', { name: 'Apply' }).click();
  expect('input survives a failed request', await hasEdge('Start → Limit'));

  await page.locator('#node-search').fill('code (oath');
  await page.keyboard.press('Enter');
  await panel.getByRole('heading', { name: 'Code', exact: true }).waitFor();
  await check('node');
  await node('Sign in (Page)').press('Enter');
  await panel.getByText('On this page').waitFor();
  await page.locator('.panel:focus').waitFor();
  await check('page');
  await page.keyboard.press('a');
  await page.locator('#type-search:focus').fill('scripted');
  await page.keyboard.press('Enter');
  await panel.getByRole('link', { name: 'Edit the script' }).click();
  await page.getByLabel('Source code').waitFor();
  await check('script');

  const plain = await (await page.context().browser().newContext({ javaScriptEnabled: false, storageState: await page.context().storageState() })).newPage();
  await plain.goto(`${base}/operate/journeys/view?name=Login&draft=1`);
  await plain.getByRole('link', { name: 'Add a node', exact: true }).click();
  await plain.getByRole('button', { name: /^Message / }).click();
  await plain.getByRole('button', { name: 'Remove' }).click();
  await plain.getByRole('link', { name: 'Discard draft' }).click();
  await plain.getByRole('button', { name: 'Discard draft' }).click();
  await plain.getByText('The draft was discarded').waitFor();
};
