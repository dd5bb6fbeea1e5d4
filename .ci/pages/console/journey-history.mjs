// The history of a journey: its versions, their difference, and a rollback.
export default async ({ page, open, press, check, api }) => {
  const [node, script] = ['00000000-0000-4000-8000-0000000000a1', '00000000-0000-4000-8000-0000000000a2'];
  const [success, failure] = ['70e691a5-1e33-4ac3-a356-e7b6d60d92e0', 'e301438c-0bd0-429c-ab0c-66126501069a'];
  const publish = (note, limit, otherwise) => api('PUT', `realms/root/realm-config/sojourn/journeys/Risk?note=${encodeURIComponent(note)}`, {
    tree: { _id: 'Risk', entryNodeId: node, nodes: { [node]: { nodeType: 'ScriptedDecisionNode', displayName: 'Check risk', connections: { true: success, false: otherwise } } } },
    nodes: { [node]: { _type: { _id: 'ScriptedDecisionNode' }, script, outcomes: ['true', 'false'] } },
    scripts: { [script]: { name: 'Risk score', language: 'JAVASCRIPT', script: ['var score = 3;', `outcome = String(score < ${limit});`] } },
  });
  await publish('First draft', 5, success);
  await publish('Reject logins with a high risk score, as the security team has requested', 2, failure);

  await open('/journeys/view?name=Risk');
  await press('History');
  await check('history');
  await page.getByRole('link', { name: 'Roll back to version 1' }).click();
  await page.getByLabel('Note').waitFor();
  await check('confirm rollback');
  await press('Roll back');
  await page.getByText('Rollback to version 1').waitFor();
};
