journeys:
  Beside:
    nodes:
      Sign in:
        type: PageNode
        nodes: [UsernameCollectorNode, PasswordCollectorNode, SelectIdPNode]
        then: {localAuthentication: Check, socialAuthentication: Ask it}
      Check: {type: DataStoreDecisionNode, then: {true: success, false: failure}}
      Ask it: {type: SocialProviderHandlerNode, then: {ACCOUNT_EXISTS: success, NO_ACCOUNT: failure}}
