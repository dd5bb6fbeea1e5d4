journeys:
  PasswordOnly:
    description: Asks for no second factor, so a login is one request after the first page.
    nodes:
      Sign in:
        type: PageNode
        nodes: [UsernameCollectorNode, PasswordCollectorNode]
        then: Check
      Check:
        type: DataStoreDecisionNode
        then: {true: success, false: failure}

  UpdatePasswordAndCall:
    description: Calls the URL in the parameter "hook" in the step that has stored the new password.
    nodes:
      Sign in:
        type: InnerTreeEvaluatorNode
        tree: NameAndPassword
        then: {true: New password, false: failure}
      New password:
        type: PageNode
        nodes: [{type: ValidatedPasswordNode, validateInput: true}]
        then: Store it
      Store it:
        type: PatchObjectNode
        then: {PATCHED: Call, FAILURE: failure}
      Call:
        type: ScriptedDecisionNode
        script: |
          try {
            httpClient.send(requestParameters.get("hook")[0], {method: "GET"}).get();
          } catch (lost) {
            logger.info("the response of the hook was lost");
          }
          action.goTo("done");
        outcomes: [done]
        then: success

  UpdatePasswordAndAsk:
    description: Has another page after the step that has stored the new password.
    mustRun: true
    accountLink: {en: Change your password}
    nodes:
      New password:
        type: PageNode
        nodes: [{type: ValidatedPasswordNode, validateInput: true}]
        then: Store it
      Store it:
        type: PatchObjectNode
        then: {PATCHED: Ask, FAILURE: failure}
      Ask:
        type: UsernameCollectorNode
        then: success
