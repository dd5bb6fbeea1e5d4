journeys:
  Bind:
    nodes:
      Name: {type: UsernameCollectorNode, then: Sign}
      Sign:
        type: DeviceSigningVerifierNode
        applicationIds: [com.example.app]
        then: {success: success, noDeviceRegistered: Bind, else: failure}
      Bind:
        type: DeviceBindingNode
        applicationIds: [com.example.app]
        then: {success: success, else: failure}
