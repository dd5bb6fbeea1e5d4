// From a file to the default journey: the import, the editor on a large draft, the list's switches, and the MFA policy's counts.
export default async ({ base, password, page, newPage, open, press, check, api, expect }) => {
  const upload = async (name, text) => {
    await page.getByLabel('File', { exact: true }).setInputFiles({ name, mimeType: 'text/plain', buffer: Buffer.from(text) });
    await press('Import as drafts');
  };
  const checkAll = async () => { for (const box of await page.getByRole('checkbox').all()) await box.check(); };
  const selectNode = async (name) => {
    await page.locator('.diagram').getByRole('link', { name }).first().click();
    await page.locator('.panel h2', { hasText: name }).waitFor();
  };
  const canvas = page.locator('.canvas');

  const id = (n) => `00000000-0000-4000-8000-${String(n).padStart(12, '0')}`;
  const large = { tree: { _id: 'Large', entryNodeId: id(0), nodes: {} }, nodes: {}, themes: [{ name: 'Blue' }] };
  for (let i = 0; i < 20; i++) {
    large.tree.nodes[id(i)] = { nodeType: i === 1 ? 'AcmeRiskNode' : 'DataStoreDecisionNode', displayName: `Step ${i}`, connections: { true: id((i + 1) % 20), false: id(i >> 1) } };
    large.nodes[id(i)] = {};
  }
  await open('/journeys');
  await press('Import');
  await page.getByLabel('File', { exact: true }).setInputFiles({ name: 'huge.json', mimeType: 'text/plain', buffer: Buffer.alloc(9 << 20) });
  expect('a large file is refused at once', (await page.locator('#field-file').evaluate((field) => field.validationMessage)).includes('too large'));
  await upload('notes.txt', 'Not a journey');
  await check('refused file');
  await upload('large.json', JSON.stringify(large));
  await page.getByText('section "themes"').waitFor();
  await check('report');
  await press('Open the draft of Large');
  expect('the text has its full size', await page.locator('.diagram').evaluate((svg) => svg.getBoundingClientRect().width >= svg.viewBox.baseVal.width - 1));
  await check('large draft');
  const map = await page.locator('.map').boundingBox();
  await page.mouse.click(map.x + map.width - 4, map.y + map.height / 2);
  expect('the map moves the view', await canvas.evaluate((c) => c.scrollLeft > c.scrollWidth / 2));
  await page.getByRole('button', { name: 'Hide panel' }).click();
  expect('the diagram takes the whole width', (await canvas.boundingBox()).width === 1360);
  await check('hidden panel');
  await selectNode('Step 19');

  await open('/journeys/import');
  await upload('staff.yaml', `journeys:
  Staff:
    nodes:
      Sign in: {type: PageNode, nodes: [UsernameCollectorNode, PasswordCollectorNode], then: Check}
      Check: {type: IdentityStoreDecisionNode, then: {TRUE: Risk, else: failure}}
      Risk: {type: ScriptedDecisionNode, outcomes: [ok], script: "// Admit everyone.\\naction.goTo('ok')", then: {ok: success}}
`);
  await selectNode('Sign in');
  await page.getByLabel('Page Header', { exact: true }).fill('Step 2: your details');
  await page.getByLabel('Page Header in other languages').fill('de: Schritt 2');
  await page.getByRole('button', { name: 'Apply' }).click();
  await page.locator('#undo[data-step="Edit Sign in"]').waitFor();
  await check('localized text');
  await page.getByRole('link', { name: 'Add a node', exact: true }).click();
  for (const word of ['role', 'group']) {
    await page.getByLabel('Search node types').fill(word);
    expect(`the catalog knows "${word}"`, await page.getByRole('button', { name: 'Attribute Value Decision' }).isVisible());
  }
  await check('catalog');
  await selectNode('Risk');
  await press('Edit the script');
  await page.getByLabel('Source code').press('Enter');
  expect('the lines are numbered', await page.innerText('.numbered pre') === '1\n2\n3');
  await check('script');
  await press('Apply to the draft');
  await press('Review and publish');
  await checkAll();
  await press('Publish');
  expect('the login URL is complete', await page.innerText('#login-url') === `${base}/XUI/?realm=/&service=Staff`);
  await press('Make default');
  await check('make default');
  await checkAll();
  await press('Make default');

  await api('PUT', 'realms/root/realm-config/sojourn/journeys/Large?force=true', large);
  await open('/journeys');
  await page.getByText('1 error').waitFor();
  await check('list');
  await press('Disable Large');
  await check('disable');
  await press('Disable journey');
  await press('Enable Large');
  await press('Enable journey');

  const visitor = await newPage();
  await visitor.goto(`${base}/XUI/?requireMfa=true`);
  await visitor.getByRole('heading', { name: 'Step 2: your details' }).waitFor();
  await visitor.fill('#IDToken1', 'anna');
  await visitor.fill('#IDToken2', password);
  await visitor.keyboard.press('Enter');
  await visitor.getByRole('button', { name: 'Set up an authenticator app' }).waitFor();
  await open('/journeys/view?name=Staff');
  await page.getByRole('link', { name: 'Left at MFA policy' }).click();
  await page.locator('.node.selected', { hasText: '1 left here' }).waitFor();
  await check('MFA policy');
};
