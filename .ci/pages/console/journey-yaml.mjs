// The YAML view of a journey: errors by line, applying by keyboard, a conflict, and the warning before leaving.
export default async ({ page, open, press, check, api, expect }) => {
  const id = (n) => `00000000-0000-4000-8000-0000000000b${n}`;
  const [success, failure] = ['70e691a5-1e33-4ac3-a356-e7b6d60d92e0', 'e301438c-0bd0-429c-ab0c-66126501069a'];
  await api('PUT', 'realms/root/realm-config/sojourn/journeys/Staff', {
    tree: { _id: 'Staff', entryNodeId: id(1), nodes: {
      [id(1)]: { nodeType: 'UsernameCollectorNode', displayName: 'Ask', connections: { outcome: id(2) } },
      [id(2)]: { nodeType: 'DataStoreDecisionNode', displayName: 'Check', connections: { true: success, false: failure } },
    } },
    nodes: { [id(1)]: { _type: { _id: 'UsernameCollectorNode' } }, [id(2)]: { _type: { _id: 'DataStoreDecisionNode' } } },
  });
  const source = page.getByLabel('YAML of the journey');
  const stateIs = (text) => page.locator('#yaml-state', { hasText: text }).waitFor();
  const caretLine = () => source.evaluate((area) => area.value.slice(0, area.selectionStart).split('\n').length);

  await open('/journeys/yaml?name=Staff');
  expect('the published journey is read-only', !await source.isEditable());
  await check('published');
  await press('Edit as YAML');
  const original = await source.inputValue();
  const comment = `# ${'A comment that is wider than the window. '.repeat(5)}\n${'#\n'.repeat(45)}`;
  await source.fill(`${original.replace('false: failure', 'false: Retry')}      Retry:\n        type: RetryLimitDecisionNode\n        then: {Retry: Asc}\n${comment}`);
  expect('the line numbers follow the text', await source.evaluate((area) => area.scrollHeight <= area.clientHeight && area.value.split('\n').length === area.previousElementSibling.childElementCount));
  await source.press('Control+Enter');
  await page.getByRole('link', { name: 'Line 12' }).click();
  expect('a finding moves the caret to its line', await caretLine() === 12);
  await check('error');

  const warned = page.waitForEvent('dialog').then((dialog) => dialog.dismiss());
  await page.getByRole('link', { name: 'Diagram', exact: true }).click({ noWaitAfter: true });
  await warned;

  await source.fill((await source.inputValue()).replace('Asc', 'Ask'));
  await source.press('Control+s');
  await stateIs('Applied to the draft');
  await page.getByText('outcome "Reject" is not connected').waitFor();
  await page.keyboard.press('Tab');
  expect('Tab leaves the text area', await page.locator('.panel:focus').count() === 1);

  const colleague = await page.context().newPage();
  await colleague.goto(page.url());
  await press('Undo', colleague);
  expect('one step undoes the change', await colleague.getByLabel('YAML of the journey').inputValue() === original);
  await colleague.close();
  await source.fill(`# Mine\n${await source.inputValue()}`);
  await page.getByRole('button', { name: 'Apply' }).click();
  await page.getByLabel('Current draft').waitFor();
  expect('a conflict retains the text', (await source.inputValue()).startsWith('# Mine'));
  await check('conflict');
  await page.getByRole('button', { name: 'Apply' }).click();
  await stateIs('Applied to the draft');
};
