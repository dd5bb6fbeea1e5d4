# Other journeys learn here which identity provider somebody wants
journeys:
  WhichProvider:
    description: Takes the identity provider that the link has named, or asks for one.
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
