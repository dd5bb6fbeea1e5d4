# Inner journey: selects an identity provider
journeys:
  WhichProvider:
    description: Uses the identity provider named in the link, or asks the user to select one.
    innerTreeOnly: true
    nodes:
      Is one named:
        type: ScriptedDecisionNode
        script: |
          var named = (requestParameters.get("provider") || [])[0];
          if (named) nodeState.putShared("selectedIdp", named);
          action.goTo(named ? "true" : "false");
        outcomes: ["true", "false"]
        then: {true: success, false: Choose}
      Choose:
        type: SelectIdPNode
        includeLocalAuthentication: false
        then: success
