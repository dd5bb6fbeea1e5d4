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
  await Promise.all([page.waitForEvent('dialog').then((dialog) => dialog.dismiss()), node('Sign in (Page)').click()]);
  await settled();
  expect('rejected input stays until it is discarded', await panel.getByLabel('Retry Limit', { exact: true }).inputValue() === 'many');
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

  let release;
  const released = new Promise((resolve) => { release = resolve; });
  await page.route('**/operate/journeys/view*', (route) => released.then(() => route.continue()), { times: 1 });
  await panel.getByLabel('Name', { exact: true }).fill('Limit of');
  await page.keyboard.press('Enter');
  await page.keyboard.type(' se');
  release();
  await settled();
  await page.keyboard.type('ven');
  await page.keyboard.press('Enter');
  expect('typing continues during a request', await hasEdge('Start → Limit of seven'));

  const delayed = new Promise((resolve) => { release = resolve; });
  await page.route('**/operate/journeys/view*', (route) => delayed.then(() => route.continue()), { times: 1 });
  await page.locator('.canvas').press('Control+z');
  await page.keyboard.press('Control+z');
  release();
  await settled();
  expect('an undo during a request is queued', await panel.getByLabel('Name', { exact: true }).inputValue() === 'Limit');

  await page.locator('.canvas').press('1');
  await page.locator('.canvas').evaluate((canvas) => canvas.scrollTo(canvas.scrollWidth, 0));
  await page.keyboard.press('Control+z');
  await settled();
  expect('an edit does not scroll back to the selected node', await page.locator('.node.selected').boundingBox().then(({ x }) => x < 0));
  await panel.getByRole('link', { name: 'Close' }).click();
  await settled();
  await panel.getByRole('link', { name: 'Discard draft' }).dispatchEvent('click', { detail: 2 });
  await page.getByRole('button', { name: 'Fit' }).click(); // fails if the second click of the double click has left the page

  await page.locator('#node-search').fill('code (oath');
  await page.keyboard.press('Enter');
  await panel.getByRole('heading', { name: 'Code', exact: true }).waitFor();
  await check('node');
  await node('Sign in (Page)').press('Enter');
  await panel.getByText('On this page').waitFor();
  await page.locator('.panel:focus').waitFor();
  await check('page');
  await panel.getByRole('link', { name: 'Add to the page' }).click();
  await page.locator('#type-search:focus').fill('attribute collector');
  await page.keyboard.press('Enter');
  await panel.getByRole('link', { name: 'Sign in' }).click();
  await panel.locator('.problems').getByRole('link', { name: 'Attribute Collector' }).waitFor();
  await settled();
  await page.keyboard.press('a');
  await page.locator('#type-search:focus').fill('scripted');
  await page.keyboard.press('Enter');
  await panel.getByRole('link', { name: 'Edit the script' }).click();
  await page.getByLabel('Source code').waitFor();
  await check('script');

  const cookies = await page.context().cookies();
  await page.getByLabel('Source code').fill('action.goTo("true");');
  await page.context().clearCookies();
  await page.getByRole('button', { name: 'Apply to the draft' }).click();
  await page.getByText('Your session has expired').waitFor();
  await check('expired session');
  await page.context().addCookies(cookies);
  await page.getByRole('button', { name: 'Send the form again' }).click();
  await panel.getByRole('link', { name: 'Edit the script' }).click();
  expect('a script survives an expired session', await page.getByLabel('Source code').inputValue() === 'action.goTo("true");');

  const plain = await (await page.context().browser().newContext({ javaScriptEnabled: false, storageState: await page.context().storageState() })).newPage();
  await plain.goto(`${base}/operate/journeys/view?name=Login&draft=1`);
  await plain.getByRole('link', { name: 'Add a node', exact: true }).click();
  await plain.getByRole('button', { name: /^Message / }).click();
  await plain.getByRole('button', { name: 'Remove' }).click();
  await plain.getByRole('link', { name: 'Discard draft' }).click();
  await plain.getByRole('button', { name: 'Discard draft' }).click();
  await plain.getByText('The draft was discarded').waitFor();
};
