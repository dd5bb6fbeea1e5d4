package form

import (
	"cmp"
	"encoding/json"
	"html/template"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"sojourn/actors/callback"
)

// addUsername adds the input field for a NameCallback: a username field, or a one-time code field
// if the prompt asks for a code.
func (b *builder) addUsername(f Field, c callback.Callback) {
	f.Widget, f.Required, f.Verbatim, f.Autocomplete, f.Value = AsText, true, true, "username", cmp.Or(b.previousString(c), defaultInput(c))
	if prompt := outputString(c, "prompt"); isOneTimeCodePrompt(prompt) {
		b.addField(f.asOneTimeCode(prompt))
		return
	}
	if !b.previous.suppliesUsername { // the previous page had a one-time code in this position
		f.Value = defaultInput(c)
	}
	f.Value = cmp.Or(f.Value, b.previous.Username(), b.previous.loginHint)
	if b.CollectsProfile && outputString(c, "prompt") == "User Name" { // the user chooses a name, so the label must not offer an email address
		f.Label = b.lang.TranslatePrompt("Username")
	}
	b.HasUsername = true
	b.addField(f)
}

// addPassword adds the input field for a PasswordCallback: a password field, or a one-time code
// field if the prompt asks for a code.
func (b *builder) addPassword(f Field, c callback.Callback) {
	f.Widget, f.Required = AsPassword, true
	if prompt := outputString(c, "prompt"); isOneTimeCodePrompt(prompt) {
		f = f.asOneTimeCode(prompt)
	} else {
		f.Autocomplete = b.passwordAutocomplete(prompt)
	}
	b.addField(f)
	b.addPasswordConfirmation(f, callback.Password)
}

// addPasswordConfirmation adds a "repeat password" field for f if the step's stage settings enable
// confirmPassword.
func (b *builder) addPasswordConfirmation(f Field, typ callback.Type) {
	if !b.stage.displayFor(typ, b.typeCounts[typ]).ConfirmPassword {
		return
	}
	b.HasConfirmation = true
	f.ConfirmsID, f.ID, f.Name = f.ID, f.ID+confirmSuffix, f.Name+confirmSuffix
	f.Label, f.Rules, f.Errors, f.LiveValidation, f.Autocomplete = b.lang.RepeatPassword, nil, nil, false, autocompleteNewPassword
	if b.previous.PasswordMismatch {
		f.Errors = []string{b.lang.PasswordsDiffer}
	}
	b.addField(f)
}

// addHiddenValue adds the hidden input for a HiddenValueCallback. It also displays a QR code if the
// value is an enrollment URI, or the number to match for a push challenge.
func (b *builder) addHiddenValue(f Field, c callback.Callback) {
	id, value := outputString(c, "id"), outputString(c, "value")
	f.Widget, f.Value, f.Type = AsHidden, defaultInput(c), id
	switch {
	case id == "webAuthnOutcome":
		f.Value = "unsupported" // the value that tells the journey that the browser has no WebAuthn support
	case strings.HasPrefix(value, "otpauth://"), strings.HasPrefix(value, "pushauth://"), strings.HasPrefix(value, "mfauth://"):
		if path, size, err := drawQRCode(value); err == nil {
			b.addField(Field{
				Widget: AsQRCode, Path: path, Max: size, AppURL: template.URL(value), Value: formatSetupKey(value), //nolint:gosec // the scheme is otpauth, pushauth or mfauth, which only authenticator apps handle
				HasInstructions: slices.ContainsFunc(b.Fields, func(f Field) bool { return f.Widget == AsNote }),
			})
		}
	case id == "pushChallengeNumber":
		b.addField(Field{Widget: AsChallengeNumber, Value: value})
	}
	b.addField(f)
}

// formatSetupKey returns the secret in an authenticator app's enrollment URI, formatted for manual
// entry: groups of 4 characters, 16 per line to fit a phone screen. It returns "" if the URI has no
// secret, or also registers push notifications, which a typed key cannot do.
func formatSetupKey(uri string) string {
	u, err := url.Parse(uri)
	if err != nil || u.Scheme == "mfauth" {
		return ""
	}
	var b strings.Builder
	for i, letter := range []rune(u.Query().Get("secret")) {
		switch {
		case i == 0:
		case i%16 == 0:
			b.WriteByte('\n')
		case i%4 == 0:
			b.WriteByte(' ')
		}
		b.WriteRune(letter)
	}
	return b.String()
}

// maxRadioChoices is the largest number of choices that are shown as radio buttons by default.
// Longer lists use a drop-down.
const maxRadioChoices = 7

// addChoice adds radio buttons, a drop-down or buttons for a ChoiceCallback, depending on the
// number of choices and the step's stage settings.
func (b *builder) addChoice(f Field, c callback.Callback) {
	chosen, _ := c.Out("defaultChoice").(float64)
	if previous, ok := b.previous.previousValue(c.Type, b.typeCounts[c.Type]); ok {
		chosen, _ = previous.(float64)
	}
	for i, choice := range stringList(c.Out("choices")) {
		f.Options = append(f.Options, Option{Value: strconv.Itoa(i), Label: b.lang.TranslatePrompt(choice), Selected: i == int(chosen)})
	}
	f.Widget = AsSelect
	if len(f.Options) <= maxRadioChoices {
		f.Widget = AsRadio
	}
	switch b.stage.displayFor(c.Type, b.typeCounts[c.Type]).DisplayType {
	case "radio", "horizontalRadio":
		f.Widget = AsRadio
	case "select":
		f.Widget = AsSelect
	case "verticalButtons", "horizontalButtons":
		f.Widget = AsButtons
	}
	b.addField(f)
}

// addConfirmationButtons adds one button for each option of a ConfirmationCallback.
func (b *builder) addConfirmationButtons(f Field, c callback.Callback) {
	display := b.stage.displayFor(c.Type, b.typeCounts[c.Type])
	f.Widget, f.AsLinks = AsButtons, display.ShowButtonsAsLinks
	defaultOption, _ := c.Out("defaultOption").(float64)
	for i, option := range c.Options() {
		if display.ShowOnlyPositiveAnswer && i > 0 {
			break
		}
		f.DefaultLast = f.DefaultLast || i > 0 && option.Value == int(defaultOption)
		f.Options = append(f.Options, Option{Value: strconv.Itoa(option.Value), Label: b.lang.TranslatePrompt(option.Text), Selected: option.Value == int(defaultOption), SkipValidation: i > 0})
	}
	if f.Secondary = b.PollMillis > 0; f.Secondary { // a polling step has its own submit button, so these buttons are secondary
		f.DefaultLast = false
		b.SecondaryActions = append(b.SecondaryActions, f)
		return
	}
	b.addField(f)
}

// addMessage displays the message of a text output callback. If the message is one of PingAM's
// scripts, it extracts the recovery codes or links that the script would display.
func (b *builder) addMessage(c callback.Callback) {
	kind := map[string]string{"1": "warning", "2": "error"}[outputString(c, "messageType")]
	message := outputString(c, "message")
	if outputString(c, "messageType") == "4" { // type 4 is JavaScript for PingAM's pages, which is never executed here
		if codes := extractRecoveryCodes(message); len(codes) > 0 {
			b.addField(RecoveryCodesField(codes))
			b.Description = SanitizeHTML(b.lang.SaveRecoveryCodes)
		}
		if links := b.extractScriptHTML(message); links != "" {
			b.addField(Field{Widget: AsNote, Text: links})
		}
		return
	}
	b.addField(Field{Widget: AsNote, Kind: kind, Text: SanitizeHTML(b.lang.TranslatePrompt(message))})
}

// RecoveryCodesField returns the field that displays recovery codes, with a link that downloads
// them as a text file.
func RecoveryCodesField(codes []string) Field {
	text := strings.Join(codes, "\n")
	return Field{Widget: AsRecoveryCodes, Value: text, AppURL: template.URL("data:text/plain;charset=utf-8," + url.PathEscape(text+"\n"))} //nolint:gosec // the content is escaped plain text
}

// innerHTMLScriptPattern matches a PingAM script that only displays HTML, such as links to download
// an authenticator app.
var innerHTMLScriptPattern = regexp.MustCompile(`^\s*document\.getElementById\("callback_\d+"\)\.innerHTML\s*=\s*("[^\n]*");?\s*$`) //nolint:gochecknoglobals // compiled once

// extractScriptHTML returns the sanitized HTML that a PingAM script would assign to innerHTML, or
// "" if script does anything else.
func (b *builder) extractScriptHTML(script string) template.HTML {
	match := innerHTMLScriptPattern.FindStringSubmatch(script)
	if match == nil {
		return ""
	}
	content := strings.Trim(match[1], `"`)
	_ = json.Unmarshal([]byte(match[1]), &content) // PingAM's string is not always valid JSON; keep the raw content then
	content = strings.NewReplacer("<center>", "", "</center>", "").Replace(content)
	if i := strings.Index(content, "<a"); i > 0 {
		content = b.lang.TranslatePrompt(strings.TrimSpace(content[:i])) + " " + content[i:]
	}
	return SanitizeHTML(content)
}

// recoveryCodePattern matches one recovery code in the PingAM script that displays the codes.
var recoveryCodePattern = regexp.MustCompile(`"(\w{6,})\\n`) //nolint:gochecknoglobals // compiled once

// extractRecoveryCodes returns the codes embedded in PingAM's script for displaying recovery codes,
// or nil for any other script.
func extractRecoveryCodes(script string) []string {
	if !strings.Contains(strings.ToLower(script), "recovery codes") {
		return nil
	}
	var codes []string
	for _, match := range recoveryCodePattern.FindAllStringSubmatch(script, -1) {
		codes = append(codes, match[1])
	}
	return codes
}

// setRedirect sets the form's redirect from a RedirectCallback. A callback with an unsafe URL is
// recorded as unsupported.
func (b *builder) setRedirect(c callback.Callback) {
	target := outputString(c, "redirectUrl")
	if !IsSafeLink(target) {
		b.UnsupportedTypes = append(b.UnsupportedTypes, string(c.Type))
		return
	}
	b.Redirect = &Redirect{URL: target, Post: strings.EqualFold(outputString(c, "redirectMethod"), "POST")}
	if data, ok := c.Out("redirectData").(map[string]any); ok {
		for name, value := range data {
			encoded, ok := value.(string)
			if !ok {
				raw, err := json.Marshal(value)
				if err != nil {
					continue
				}
				encoded = string(raw)
			}
			b.Redirect.Data = append(b.Redirect.Data, Option{Value: encoded, Label: name})
		}
	}
}

// addConsent displays what a ConsentMappingCallback asks the user to share. The Allow and Deny
// buttons follow the last consent callback, because one decision applies to all of them.
func (b *builder) addConsent(f Field, c callback.Callback) {
	f.Widget, f.Text, f.Label = AsConsent, SanitizeHTML(outputString(c, "message")), outputString(c, "displayName")
	for _, name := range stringList(c.Out("fields")) {
		f.Options = append(f.Options, Option{Label: name})
	}
	b.consentsLeft--
	f.IsLastConsent = b.consentsLeft == 0
	b.addField(f)
}

// addProviderButtons adds a sign-in button for each identity provider that the callback offers. If
// local login is also offered, the buttons go below the submit button.
func (b *builder) addProviderButtons(f Field, c callback.Callback) {
	f.Widget = AsProviders
	items, _ := c.Out("providers").([]any)
	local := false
	for _, item := range items {
		provider, _ := item.(map[string]any)
		name, _ := provider["provider"].(string)
		if name == localLoginProvider {
			local = true
			continue
		}
		uiConfig, _ := provider["uiConfig"].(map[string]any)
		label, _ := uiConfig["buttonDisplayName"].(string)
		if label == "" {
			label = name
		}
		f.Options = append(f.Options, Option{Value: name, Label: label})
	}
	if f.Secondary = local; local {
		b.SecondaryActions = append(b.SecondaryActions, f)
		return
	}
	b.addField(f)
}

// addLanguageSelect answers a LanguageCallback with a drop-down whose only option is the page's
// language.
func (b *builder) addLanguageSelect(f Field) {
	f.Widget, f.Name, f.Label = AsSelect, f.ID+"Language", b.lang.Language
	f.Options = []Option{{Value: b.lang.Tag, Label: b.lang.Name, Selected: true}}
	b.addField(f)
}

// requestedProfileParts returns the data that a DeviceProfileCallback requests, as a
// space-separated list of "metadata" and "location".
func requestedProfileParts(c callback.Callback) string {
	var parts []string
	for _, part := range [...]string{"metadata", "location"} {
		if on, _ := c.Out(part).(bool); on {
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, " ")
}

// stringList converts a callback output that is a JSON array to strings. An object in the array is
// represented by its display name, title, name or key.
func stringList(value any) []string {
	items, _ := value.([]any)
	result := make([]string, 0, len(items))
	for _, item := range items {
		switch v := item.(type) {
		case string:
			result = append(result, v)
		case map[string]any:
			for _, key := range [...]string{"displayName", "title", "name", "key"} {
				if name, ok := v[key].(string); ok && name != "" {
					result = append(result, name)
					break
				}
			}
		}
	}
	return result
}
