// Creating, copying and deleting a journey, and the drafts in the list of journeys.
export default async ({ page, open, press, check, api }) => {
  const [node, success] = ['00000000-0000-4000-8000-0000000000c1', '70e691a5-1e33-4ac3-a356-e7b6d60d92e0'];
  await api('PUT', 'realms/root/realm-config/sojourn/journeys/Kiosk', {
    tree: { _id: 'Kiosk', entryNodeId: node, nodes: { [node]: { nodeType: 'UsernameCollectorNode', displayName: 'Name', connections: { outcome: success } } } },
    nodes: { [node]: { _type: { _id: 'UsernameCollectorNode' } } },
  });

  await open('/journeys');
  await page.getByRole('link', { name: 'Copy Kiosk' }).click();
  await page.getByLabel('Name').fill('Reception');
  await check('new journey');
  await press('Create draft');
  await page.getByText('The draft was created').waitFor();

  await open('/journeys');
  await check('list with a draft');
  await page.getByRole('link', { name: 'Delete Kiosk' }).click();
  await page.getByText('No application or other journey').waitFor();
  await check('confirm deletion');
  await press('Delete journey');
  await page.getByText('The journey Kiosk was deleted').waitFor();
  await page.getByRole('link', { name: 'Discard Reception' }).click();
  await press('Discard draft');
};
