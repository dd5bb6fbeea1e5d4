package form

import (
	"cmp"
	"slices"
)

// describePurpose adds a heading that states the form's purpose to a step that has no heading.
// It leaves the title empty for a sign-in form, whose heading depends on the request.
func (b *builder) describePurpose() {
	title := ""
	switch {
	case b.HasNewPassword && b.HasUsername:
		title = b.lang.Register
	case b.HasNewPassword:
		title = b.lang.TranslatePrompt("New Password")
	case b.HasUsername || b.HasPassword:
	case b.Has(AsQRCode):
		title = b.lang.SetUpApp
	case b.Has(AsRecoveryCodes):
		title = b.lang.TranslatePrompt("Your recovery codes")
	case slices.ContainsFunc(b.Fields, func(f Field) bool { return f.IsCode && f.Verbatim && f.InputMode == "" }):
		title = b.lang.EnterRecoveryCode
	case b.HasCode:
		title = b.lang.EnterCode
	case b.Passkey != "":
		title, b.Description = b.lang.UsePasskey, cmp.Or(b.Description, SanitizeHTML(b.lang.PasskeyHelp))
		if b.CreatesPasskey() {
			title = b.lang.NewPasskey
		}
	case b.PollMillis > 0:
		title = b.lang.Waiting
	}
	b.Title = cmp.Or(b.Title, title)
}
