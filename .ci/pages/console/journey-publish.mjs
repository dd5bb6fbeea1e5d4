// The review of a draft that weakens a journey, and its publication.
export default async ({ page, open, press, check, api }) => {
  const [name, password, again] = ['b1', 'b2', 'b3'].map(id => `00000000-0000-4000-8000-0000000000${id}`);
  const [success, failure] = ['70e691a5-1e33-4ac3-a356-e7b6d60d92e0', 'e301438c-0bd0-429c-ab0c-66126501069a'];
  const publish = (note, retryLimit) => api('PUT', `realms/root/realm-config/sojourn/journeys/Partners?note=${encodeURIComponent(note)}`, {
    tree: { _id: 'Partners', entryNodeId: name, nodes: {
      [name]: { nodeType: 'UsernameCollectorNode', displayName: 'Ask for the name', connections: { outcome: password } },
      [password]: { nodeType: 'DataStoreDecisionNode', displayName: 'Check the password', connections: { true: success, false: again } },
      [again]: { nodeType: 'RetryLimitDecisionNode', displayName: 'Try again', connections: { Retry: name, Reject: failure } },
    } },
    nodes: { [name]: {}, [password]: {}, [again]: { retryLimit } },
  });
  await publish('First version', 3);

  await open(`/journeys/view?draft=1&name=Partners&node=${again}`);
  await page.locator('[name=attribute-retryLimit]').fill('5');
  await page.locator('[name=next-1]').selectOption(success);
  await page.getByRole('button', { name: 'Apply' }).click();
  await page.getByText('Latest step: Edit Try again').waitFor({ state: 'attached' });
  await publish('Allow one more try', 4);
  await press('Review and publish');
  await page.getByText('Allow one more try').waitFor();
  await check('outdated draft');
  await press('Update the draft');
  await page.getByText('verifies no credential').waitFor();
  await check('review');
  await page.getByLabel('I accept 1 new path').check();
  await page.getByRole('button', { name: 'Publish', exact: true }).click();
  await page.getByText('Version 3 was published').waitFor();
};
