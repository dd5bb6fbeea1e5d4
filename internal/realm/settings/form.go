package settings

// FormID identifies a form of the console. All settings of a form are in one document, so that saving it is one
// transaction.
type FormID string

const (
	formPasswords      FormID = "passwords"
	formLockout        FormID = "lockout"
	formSessions       FormID = "sessions"
	formJourney        FormID = "default-journey"
	formRedirects      FormID = "redirects"
	formTokens         FormID = "tokens"
	formRoles          FormID = "roles"
	formAdministrators FormID = "administrators"
	formAccount        FormID = "account"
	formNotifications  FormID = "notifications"
	formWebhookHosts   FormID = "webhook-hosts"
)

// Form is a topic whose settings the console edits together. Each setting's definition names its form.
type Form struct {
	ID             FormID
	Title, Summary string
}

// Forms returns all forms, in the order in which the console lists them.
func Forms() []Form {
	return []Form{
		{ID: formPasswords, Title: "Password policy", Summary: "The minimum length, common passwords, and what a password change revokes."},
		{ID: formLockout, Title: "Account lockout", Summary: "Brute-force protection: how many wrong passwords lock an account, and for how long."},
		{ID: formSessions, Title: "Session lifetimes and limits", Summary: "When users must sign in again, and how many sessions each can have."},
		{ID: formJourney, Title: "Default journey", Summary: "The journey that the login page runs, and where users go afterward."},
		{ID: formRedirects, Title: "Allowed redirects", Summary: "The sites to which a login link can send users."},
		{ID: formTokens, Title: "Token lifetimes", Summary: "How long OAuth access tokens, refresh tokens and ID tokens are valid."},
		{ID: formRoles, Title: "Roles by group", Summary: "The groups or LDAP groups of administrators, the help desk and readers."},
		{ID: formAdministrators, Title: "Administrator login", Summary: "How users with a role must sign in."},
		{ID: formAccount, Title: "Account self-service", Summary: "What users can change on their account page."},
		{ID: formNotifications, Title: "Security notifications", Summary: "Emails that notify users of changes to their accounts."},
		{ID: formWebhookHosts, Title: "Webhook hosts", Summary: "The hosts that webhooks may call without TLS."},
	}
}

// inForm adds the setting to a form, under a title in plain words.
func (a attribute) inForm(form FormID, title string) attribute {
	a.form = form
	a.title = title
	return a
}

// withChoiceTitles names the attribute's choices in plain words, in their order.
func (a attribute) withChoiceTitles(titles ...string) attribute {
	a.choiceTitles = titles
	return a
}
