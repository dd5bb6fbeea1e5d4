# A custom journey that calls ConfirmIdentity without knowing the user, which no built-in journey does
journeys:
  Confirm:
    nodes:
      Is it you:
        type: InnerTreeEvaluatorNode
        tree: ConfirmIdentity
        then: {true: success, false: failure}
