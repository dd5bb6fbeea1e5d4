package nodes

import (
	"cmp"
	"errors"
	"slices"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Node types that only the step-up trees use.
const (
	secondFactorChoiceName   = "SecondFactorChoiceNode"
	storedTokenVerifierName  = "StoredTokenVerifierNode"
	appEnrollmentName        = "AppEnrollmentNode"
	passwordConfirmationName = "PasswordConfirmationNode"
)

// Outcomes of a secondFactorChoice.
const (
	choosePasskey  tree.Outcome = "passkey"
	chooseTOTP     tree.Outcome = "totp"
	choosePush     tree.Outcome = "push"
	chooseRecovery tree.Outcome = "recovery"
)

// secondFactorChoice lets the user choose among the account's second factors and a recovery code. If the
// account has only one kind, it takes that without asking, unless alwaysAsk is set.
type secondFactorChoice struct{ alwaysAsk bool }

func secondFactorChoiceType() node.Type {
	return node.Type{
		Name: secondFactorChoiceName,
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(keyOffered)
			c.Outcomes(choosePasskey, chooseTOTP, choosePush, chooseRecovery)
			return secondFactorChoice{alwaysAsk: c.Bool("alwaysAsk", "Always Ask")}, nil
		},
	}
}

// keyOffered holds the outcomes that the user was offered, in their order.
const keyOffered = "offeredSecondFactors"

func (n secondFactorChoice) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) > 0 {
		offered, _ := c.State.Get(keyOffered).([]any)
		i, err := c.Answer(0).Index(0, len(offered))
		if err != nil {
			return nil, err
		}
		c.State.Remove(keyOffered)
		chosen, _ := offered[i].(string)
		return node.Goto(chosen), nil
	}
	c.State.Remove(keyPush) // of a notification that the user has stopped waiting for
	offered := usableSecondFactors(node.Do(c, node.Lookup{User: c.User()}).Identity)
	switch {
	case len(offered) == 0:
		return nil, errors.New("the user has a second factor that cannot be read: check the LDAP directory's access rules, import it unencrypted, or remove it")
	case len(offered) == 1 && !n.alwaysAsk:
		return node.Goto(offered[0]), nil
	}
	offered = append(offered, string(chooseRecovery))
	labels := make([]string, len(offered))
	for i, outcome := range offered {
		labels[i] = c.Localize(secondFactorLabels()[tree.Outcome(outcome)], outcome)
	}
	c.State.PutShared(keyOffered, listOf(offered))
	return node.Ask{Callbacks: []callback.Callback{callback.NewChoice(c.Localize(secondFactorPrompts(), ""), labels, 0)}}, nil
}

// usableSecondFactors returns the outcomes for the kinds of which the user has a readable device.
func usableSecondFactors(who identity.Identity) []string {
	kinds := map[string]factor.Kind{string(choosePasskey): factor.WebAuthn, string(chooseTOTP): factor.OATH, string(choosePush): factor.Push}
	return slices.DeleteFunc([]string{string(choosePasskey), string(chooseTOTP), string(choosePush)}, func(outcome string) bool {
		return len(factor.Devices(who, kinds[outcome])) == 0
	})
}

// storedTokenVerifierType is an OATH Token Verifier that ignores an app which the journey is registering.
func storedTokenVerifierType() node.Type {
	t := tokenVerifierType()
	newVerifier := t.New
	t.Name = storedTokenVerifierName
	t.New = func(c *node.Config) (node.Node, error) {
		n, err := newVerifier(c)
		verifier, _ := n.(tokenVerifier)
		verifier.storedOnly = true
		return verifier, err
	}
	return t
}

// appEnrollment is an OATH Registration whose issuer is the server's host name.
type appEnrollment struct{ appRegistration }

func appEnrollmentType() node.Type {
	t := appRegistrationType()
	newRegistration := t.New
	t.Name = appEnrollmentName
	t.New = func(c *node.Config) (node.Node, error) {
		n, err := newRegistration(c)
		registration, _ := n.(appRegistration)
		return appEnrollment{registration}, err
	}
	return t
}

func (n appEnrollment) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) == 0 {
		n.issuer = cmp.Or(node.Do(c, node.ReadValue{Name: "am.server.fqdn"}), "Account")
	}
	return n.appRegistration.Process(c)
}

// passwordConfirmation asks for the user's password and verifies it. It does not put the password into
// the state, which may hold a new one that the journey is about to store.
type passwordConfirmation struct{}

func passwordConfirmationType() node.Type {
	return node.Type{
		Name: passwordConfirmationName,
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			return passwordConfirmation{}, nil
		},
	}
}

func (passwordConfirmation) Process(c *node.Context) (node.Action, error) {
	password := ""
	if len(c.Answers) > 0 {
		var err error
		if password, err = c.Answer(0).Text(0); err != nil {
			return nil, err
		}
	}
	if password == "" {
		return node.Ask{Callbacks: []callback.Callback{callback.NewPassword("Password")}, Header: c.Localize(passwordHeaders(), "")}, nil
	}
	checked := node.Do(c, node.Authenticate{User: c.User(), Password: identity.Secret(password), Lockout: c.Settings.Lockout})
	if checked.Verdict != identity.Match {
		return node.Goto(node.False), nil
	}
	c.Verified(checked.Identity.Name, account.Password)
	return node.Goto(node.True), nil
}

func secondFactorPrompts() map[string]string {
	return map[string]string{
		"en": "Choose how to confirm your identity", "de": "Wählen Sie, wie Sie Ihre Identität bestätigen", "fr": "Choisissez comment confirmer votre identité",
		"es": "Elija cómo confirmar su identidad", "ar": "اختر طريقة تأكيد هويتك",
	}
}

func secondFactorLabels() map[tree.Outcome]map[string]string {
	return map[tree.Outcome]map[string]string{
		choosePasskey: {
			"en": "Use a passkey", "de": "Passkey verwenden", "fr": "Utiliser une clé d’accès", "es": "Usar una llave de acceso", "ar": "استخدام مفتاح مرور",
		},
		chooseTOTP: {
			"en": "Use your authenticator app", "de": "Authenticator-App verwenden", "fr": "Utiliser votre application d’authentification",
			"es": "Usar su aplicación de autenticación", "ar": "استخدام تطبيق المصادقة",
		},
		choosePush: {
			"en": "Approve on your phone", "de": "Am Telefon bestätigen", "fr": "Approuver sur votre téléphone", "es": "Aprobar en su teléfono", "ar": "الموافقة من هاتفك",
		},
		chooseRecovery: recoveryCodeLabels(),
	}
}

func recoveryCodeLabels() map[string]string {
	return map[string]string{
		"en": "Use a recovery code", "de": "Wiederherstellungscode verwenden", "fr": "Utiliser un code de récupération",
		"es": "Usar un código de recuperación", "ar": "استخدام رمز استرداد",
	}
}

func passwordHeaders() map[string]string {
	return map[string]string{
		"en": "Enter your current password", "de": "Geben Sie Ihr aktuelles Passwort ein", "fr": "Saisissez votre mot de passe actuel",
		"es": "Escriba su contraseña actual", "ar": "أدخل كلمة المرور الحالية",
	}
}
