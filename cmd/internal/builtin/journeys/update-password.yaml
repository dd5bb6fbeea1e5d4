# Change the signed-in user's password
journeys:
  UpdatePassword:
    description: Reauthenticates a signed-in user, then asks for a new password.
    mustRun: true # run even if the user has a session
    nodes:
      Is it you:
        type: InnerTreeEvaluatorNode
        tree: ConfirmIdentity
        then: {true: New password, false: failure}
      New password:
        type: PageNode
        pageHeader:
          en: Choose a new password
          de: Wählen Sie ein neues Passwort
          fr: Choisissez un nouveau mot de passe
          es: Elija una contraseña nueva
          ar: اختر كلمة مرور جديدة
        nodes: [{type: ValidatedPasswordNode, validateInput: true}]
        then: Store it
      Store it:
        type: PatchObjectNode
        then: {PATCHED: success, FAILURE: Not stored}
      Not stored:
        type: SetFailureDetailsNode
        failureMessage:
          en: Your new password could not be saved. Your old password is still valid.
          de: Ihr neues Passwort konnte nicht gespeichert werden. Das alte gilt weiter.
          fr: Votre nouveau mot de passe n’a pas pu être enregistré. L’ancien reste valable.
          es: No se pudo guardar su contraseña nueva. La anterior sigue siendo válida.
          ar: تعذّر حفظ كلمة المرور الجديدة. ما زالت القديمة صالحة.
        then: failure
