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

func (b *builder) name(f Field, c callback.Callback) {
	f.As, f.Required, f.Exact, f.Complete, f.Value = AsText, true, true, "username", cmp.Or(b.keptText(c), preset(c))
	if prompt := text(c, "prompt"); isCode(prompt) {
		b.show(f.oneTime(prompt))
		return
	}
	if !b.given.named { // the previous page had a one-time code in this position
		f.Value = preset(c)
	}
	f.Value = cmp.Or(f.Value, b.given.Name(), b.given.hint)
	if b.Passkey != "" {
		f.Complete += " webauthn"
	}
	b.Names = true
	b.show(f)
}

func (b *builder) password(f Field, c callback.Callback) {
	f.As, f.Required = AsSecret, true
	if prompt := text(c, "prompt"); isCode(prompt) {
		f = f.oneTime(prompt)
	} else {
		f.Complete = b.purpose(prompt)
	}
	b.show(f)
	b.repeat(f, callback.Password)
}

// repeat asks for a password again, where the stage wants that.
func (b *builder) repeat(f Field, kind callback.Type) {
	if !b.stage.of(kind, b.seen[kind]).ConfirmPassword {
		return
	}
	b.Repeats = true
	f.Repeats, f.ID, f.Name = f.ID, f.ID+repeated, f.Name+repeated
	f.Label, f.Rules, f.Faults, f.Live, f.Complete = b.lang.Repeat, nil, nil, false, newPassword
	if b.given.Differ {
		f.Faults = []string{b.lang.NotEqual}
	}
	b.show(f)
}

func (b *builder) hidden(f Field, c callback.Callback) {
	id, value := text(c, "id"), text(c, "value")
	f.As, f.Value, f.Type = AsHidden, preset(c), id
	switch {
	case id == "webAuthnOutcome":
		f.Value = "unsupported" // the journey's own word for a browser that cannot
	case strings.HasPrefix(value, "otpauth://"), strings.HasPrefix(value, "pushauth://"):
		if path, size, err := draw(value); err == nil {
			b.show(Field{
				As: AsCode, Path: path, Max: size, App: template.URL(value), Value: keyOf(value), //nolint:gosec // of a scheme that only such applications have
				Explained: slices.ContainsFunc(b.Fields, func(f Field) bool { return f.As == AsNote }),
			})
		}
	case id == "pushChallengeNumber":
		b.show(Field{As: AsNumber, Value: value})
	}
	b.show(f)
}

// keyOf is the secret that an address has for an application, in groups that people can read,
// and lines that a phone has room for; empty for none.
func keyOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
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

// fewChoices are as many as are shown side by side.
const fewChoices = 7

func (b *builder) choice(f Field, c callback.Callback) {
	chosen, _ := c.Out("defaultChoice").(float64)
	if kept, ok := b.given.kept(c.Type, b.seen[c.Type]); ok {
		chosen, _ = kept.(float64)
	}
	for i, choice := range list(c.Out("choices")) {
		f.Options = append(f.Options, Option{Value: strconv.Itoa(i), Label: b.lang.TranslatePrompt(choice), Chosen: i == int(chosen)})
	}
	f.As = AsSelect
	if len(f.Options) <= fewChoices {
		f.As = AsRadio
	}
	switch b.stage.of(c.Type, b.seen[c.Type]).DisplayType {
	case "radio", "horizontalRadio":
		f.As = AsRadio
	case "select":
		f.As = AsSelect
	case "verticalButtons", "horizontalButtons":
		f.As = AsButtons
	}
	b.show(f)
}

func (b *builder) confirmation(f Field, c callback.Callback) {
	look := b.stage.of(c.Type, b.seen[c.Type])
	f.As, f.Links = AsButtons, look.ShowButtonsAsLinks
	preset, _ := c.Out("defaultOption").(float64)
	for i, option := range c.Options() {
		if look.ShowOnlyPositiveAnswer && i > 0 {
			break
		}
		f.DefaultLast = f.DefaultLast || i > 0 && option.Value == int(preset)
		f.Options = append(f.Options, Option{Value: strconv.Itoa(option.Value), Label: b.lang.TranslatePrompt(option.Text), Chosen: option.Value == int(preset), Aside: i > 0})
	}
	if f.Beside = b.Wait > 0; f.Beside { // the wait has its own button
		f.DefaultLast = false
		b.Beside = append(b.Beside, f)
		return
	}
	b.show(f)
}

func (b *builder) note(c callback.Callback) {
	kind := map[string]string{"1": "warning", "2": "error"}[text(c, "messageType")]
	message := text(c, "message")
	if text(c, "messageType") == "4" { // a script of AM: it is not run
		if codes := recoveryCodes(message); len(codes) > 0 {
			b.show(Field{As: AsCodes, Value: strings.Join(codes, "\n")})
			b.Description = Clean(b.lang.KeepCodes)
		}
		if links := b.links(message); links != "" {
			b.show(Field{As: AsNote, Text: links})
		}
		return
	}
	b.show(Field{As: AsNote, Kind: kind, Text: Clean(b.lang.TranslatePrompt(message))})
}

// showing is a script of AM that shows a text and does nothing else: where to get an app.
var showing = regexp.MustCompile(`^\s*document\.getElementById\("callback_\d+"\)\.innerHTML\s*=\s*("[^\n]*");?\s*$`) //nolint:gochecknoglobals // compiled once

// links is the text of such a script.
func (b *builder) links(script string) template.HTML {
	found := showing.FindStringSubmatch(script)
	if found == nil {
		return ""
	}
	text := strings.Trim(found[1], `"`)
	_ = json.Unmarshal([]byte(found[1]), &text) // AM's own is not always quoted well
	text = strings.NewReplacer("<center>", "", "</center>", "").Replace(text)
	if at := strings.Index(text, "<a"); at > 0 {
		text = b.lang.TranslatePrompt(strings.TrimSpace(text[:at])) + " " + text[at:]
	}
	return Clean(text)
}

// recoveryCode is one of those that a script of AM shows.
var recoveryCode = regexp.MustCompile(`"(\w{6,})\\n`) //nolint:gochecknoglobals // compiled once

func recoveryCodes(script string) []string {
	if !strings.Contains(strings.ToLower(script), "recovery codes") {
		return nil
	}
	var codes []string
	for _, found := range recoveryCode.FindAllStringSubmatch(script, -1) {
		codes = append(codes, found[1])
	}
	return codes
}

func (b *builder) redirect(c callback.Callback) {
	where := text(c, "redirectUrl")
	if !Leads(where) {
		b.Unknown = append(b.Unknown, string(c.Type))
		return
	}
	b.Redirect = &Redirect{URL: where, Post: strings.EqualFold(text(c, "redirectMethod"), "POST")}
	if data, ok := c.Out("redirectData").(map[string]any); ok {
		for name, value := range data {
			written, ok := value.(string)
			if !ok {
				raw, err := json.Marshal(value)
				if err != nil {
					continue
				}
				written = string(raw)
			}
			b.Redirect.Data = append(b.Redirect.Data, Option{Value: written, Label: name})
		}
	}
}

// consent shows what is asked for, and two buttons behind the last: one decision is for
// all.
func (b *builder) consent(f Field, c callback.Callback) {
	f.As, f.Text, f.Label = AsConsent, Clean(text(c, "message")), text(c, "displayName")
	for _, name := range list(c.Out("fields")) {
		f.Options = append(f.Options, Option{Label: name})
	}
	b.consents--
	f.Last = b.consents == 0
	b.show(f)
}

func (b *builder) providers(f Field, c callback.Callback) {
	f.As = AsProviders
	all, _ := c.Out("providers").([]any)
	local := false
	for _, one := range all {
		provider, _ := one.(map[string]any)
		name, _ := provider["provider"].(string)
		if name == localLogin {
			local = true
			continue
		}
		look, _ := provider["uiConfig"].(map[string]any)
		shown, _ := look["buttonDisplayName"].(string)
		if shown == "" {
			shown = name
		}
		f.Options = append(f.Options, Option{Value: name, Label: shown})
	}
	if f.Beside = local; local {
		b.Beside = append(b.Beside, f)
		return
	}
	b.show(f)
}

func (b *builder) language(f Field) {
	f.As, f.Name, f.Label = AsSelect, f.ID+"Language", b.lang.Language
	f.Options = []Option{{Value: b.lang.Tag, Label: b.lang.Name, Chosen: true}}
	b.show(f)
}

// wanted says what a device profile is to have.
func wanted(c callback.Callback) string {
	var parts []string
	for _, part := range [...]string{"metadata", "location"} {
		if on, _ := c.Out(part).(bool); on {
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, " ")
}

// list is an output that is a list of texts; of things that have a name it is their names.
func list(value any) []string {
	all, _ := value.([]any)
	texts := make([]string, 0, len(all))
	for _, one := range all {
		switch v := one.(type) {
		case string:
			texts = append(texts, v)
		case map[string]any:
			for _, key := range [...]string{"displayName", "title", "name", "key"} {
				if name, ok := v[key].(string); ok && name != "" {
					texts = append(texts, name)
					break
				}
			}
		}
	}
	return texts
}
