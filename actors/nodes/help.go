package nodes

import "sojourn/actors/node"

// Help text for attributes that several node types share.
const (
	identifiedAttributeHelp = "The attribute used to find the user if no earlier node has identified one. " +
		"The node searches for the value collected for this attribute, or else for the collected username."
	identityResourceHelp       = node.NoEffect + " The object is always the user's profile."
	minimumChangedPasswordHelp = "The minimum length of the new password in a forced password change, in characters."
	mixedCaseHelp              = "Shows the messages of a forced password change in mixed case instead of upper case."
	secureCookieHelp           = "Sets the cookie's `Secure` flag, so that browsers send it only over HTTPS."
	httpOnlyCookieHelp         = "Sets the cookie's `HttpOnly` flag, so that JavaScript cannot read it."
	recoveryCodesHelp          = "Generates recovery codes. Show them to the user with a Recovery Code Display Node."
	oathAlgorithmHelp          = "Whether codes are time-based (`TOTP`) or counter-based (`HOTP`). Use the same value for registration and verification."
	totpIntervalHelp           = "The length of a TOTP time step, in seconds. Use the same value for registration and verification."
	totpHashHelp               = "The hash algorithm for TOTP codes. Use the same value for registration and verification."
	scriptInputsHelp           = "The state keys that the script can read. `*` allows all keys. The login ends with an error if a listed key is missing."
	accountProviderHelp        = "Must be empty or name PingAM's `DefaultAccountProvider` class. Custom Java classes are rejected."
	twilioRecipientHelp        = "The state key that contains the phone number or email address. " +
		"If empty, the key is `userIdentifier`, and the node has no `error` outcome: an error ends the login."
)

// Sentences that are appended to the help text of several node types.
const (
	templateSyntaxHelp = "In an email template, `{{object.mail}}` inserts the user's `mail` attribute and `{{object.site}}` inserts the server's name. " +
		"For conditional text, write `{{#if object.mail}}...{{else}}...{{/if}}`."
	scriptReferenceHelp = "The value is a script ID. In YAML, it can also be the source code, or a file such as `file://check.js`."
)

// describePasswordOutcomes returns the help text for each outcome of the Identity Store Decision
// and LDAP Decision nodes.
func describePasswordOutcomes() map[string]string {
	return map[string]string{
		string(storeTrue):      "The password is correct, or the user has completed a forced password change.",
		string(storeFalse):     "The username or password is wrong.",
		string(storeLocked):    "The account is locked or disabled.",
		string(storeCancelled): "The user cancelled a forced password change.",
		string(storeExpired):   "The password has expired and could not be changed.",
	}
}
