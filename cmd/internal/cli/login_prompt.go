package cli

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/page/form"
	"sojourn/http/wire"
	"sojourn/internal/language"
)

// loginPrompter answers the steps of a login journey by prompting on the terminal. It converts each
// step to the same form that the login page shows.
type loginPrompter struct {
	env         command.Env
	terminal    *command.Terminal // nil if the command is not run interactively
	user        string            // username from --user; cleared after its first use
	lastUser    string            // username of the previous login, offered as the default
	password    wire.Password     // password from --password-stdin; cleared after its first use
	answers     form.Answers
	printed     []string // messages printed since the last prompt, to suppress repeats
	unsupported string   // what the current step needs that a terminal lacks, such as "a passkey"
}

// answerStep shows one step of the login on the terminal, prompts for its fields, and replaces
// *step with the reply to send to the server.
func (p *loginPrompter) answerStep(ctx context.Context, step *wire.Step) error {
	translations, err := language.Load()
	if err != nil {
		return err
	}
	p.answers = p.answers.WithLoginHint(p.lastUser)
	f := form.New(step, translations.Negotiate("en"), p.answers)
	p.printOnce(form.PlainText(f.Header))
	p.printOnce(form.PlainText(f.Description))
	if err := p.checkSupported(f); err != nil {
		return err
	}
	values := url.Values{form.FieldAuthID: {f.AuthID}, form.FieldKinds: {f.CallbackKinds}}
	for _, field := range f.Fields {
		if err := p.fillField(ctx, f, field, values); err != nil {
			return err
		}
	}
	if f.PollMillis > 0 {
		if err := p.waitToPoll(ctx, f, values); err != nil {
			return err
		}
	}
	if p.answers, err = form.ParseAnswers(values); err != nil {
		return err
	}
	if p.answers.PasswordMismatch { // the two passwords differ: show the form again, with an error message
		return p.answerStep(ctx, step)
	}
	*step = p.answers.FilledStep()
	return nil
}

// printOnce prints message to standard error, unless it was already printed since the last prompt.
// A polling step would otherwise repeat its messages on every poll.
func (p *loginPrompter) printOnce(message string) {
	if message != "" && !slices.Contains(p.printed, message) {
		p.printed = append(p.printed, message)
		fmt.Fprintln(p.env.Stderr, command.Printable(message))
	}
}

// waitToPoll waits for the polling interval of form f. If the form offers an alternative to
// waiting, the user can press Enter to choose it, and the choice is stored in values.
func (p *loginPrompter) waitToPoll(ctx context.Context, f form.Form, values url.Values) error {
	wait := time.Duration(f.PollMillis) * time.Millisecond
	if len(f.SecondaryActions) == 0 || p.terminal == nil {
		select {
		case <-time.After(wait):
			return nil
		case <-ctx.Done():
			return command.ErrPromptCanceled
		}
	}
	alternative := f.SecondaryActions[0]
	p.printOnce("Press Enter for: " + alternative.Options[0].Label)
	entered, err := p.terminal.WaitForEnter(ctx, wait)
	if entered {
		var value string
		value, err = p.promptChoice(ctx, alternative)
		values.Set(alternative.Name, value)
	}
	return err
}

// checkSupported returns an error if login form f cannot be completed in a terminal, for example
// because it redirects to another site. A form that needs a passkey or a mobile app is accepted:
// the command reports to the server that the method is unavailable, and the journey may then offer
// another one.
func (p *loginPrompter) checkSupported(f form.Form) error {
	p.unsupported = ""
	switch {
	case f.Passkey != "":
		p.unsupported = "a passkey"
		return nil
	case f.NativeOnly:
		p.unsupported = "a mobile app"
		return nil
	case f.Redirect != nil:
		p.unsupported = "the page " + command.Printable(f.Redirect.URL)
		if u, err := url.Parse(f.Redirect.URL); err == nil && u.Host != "" { // show only the host: the rest of the URL is useless in a terminal
			p.unsupported = "a page of " + command.Printable(u.Host)
		}
	case len(f.UnsupportedTypes) > 0:
		p.unsupported = command.Printable(strings.Join(f.UnsupportedTypes, ", "))
	case f.MessagesOnly:
		for _, field := range f.Fields {
			p.printOnce(form.PlainText(field.Text))
		}
		return errors.New("log in: this journey continues outside the terminal: choose another one with --journey")
	default:
		return nil
	}
	return fmt.Errorf("log in: %w", &unsupportedStepError{p.unsupported})
}

// unsupportedStepError reports that a login journey requires something that a terminal cannot
// provide, such as a passkey.
type unsupportedStepError struct{ requirement string }

func (e *unsupportedStepError) Error() string {
	return "the journey requires " + e.requirement + ", which a terminal cannot provide: choose another journey with --journey"
}

// fillField shows one form field on the terminal. If the field takes input, fillField prompts for
// it and stores the result in values.
func (p *loginPrompter) fillField(ctx context.Context, f form.Form, field form.Field, values url.Values) (err error) {
	for _, problem := range field.Errors {
		p.printOnce(problem)
	}
	value := field.Value
	switch field.Widget {
	case form.AsText:
		value, err = p.promptText(ctx, field)
	case form.AsPassword:
		value, err = p.promptSecret(ctx, f, field)
	case form.AsRadio, form.AsSelect, form.AsButtons:
		value, err = p.promptChoice(ctx, field)
	case form.AsCheckbox:
		value, err = p.promptYesNo(ctx, field.Label, field.Checked)
	case form.AsTerms:
		p.printOnce(form.PlainText(field.Text))
		value, err = p.promptYesNo(ctx, "Do you agree?", false)
	case form.AsConsent:
		p.printOnce(field.Label)
		p.printOnce(form.PlainText(field.Text))
		for _, option := range field.Options {
			p.printOnce("  " + option.Label)
		}
		if !field.IsLastConsent {
			return nil
		}
		field.Name = form.FieldConsent
		value, err = p.promptYesNo(ctx, "Do you allow it?", false)
	case form.AsNote:
		p.printOnce(form.PlainText(field.Text))
		return nil
	case form.AsQRCode:
		if field.Value == "" { // push registration has no key to type, only a URL
			p.printOnce("Open this URL on your phone: " + string(field.AppURL))
		} else {
			p.printOnce("Type this key into your authenticator app: " + strings.ReplaceAll(field.Value, "\n", " "))
		}
		return nil
	case form.AsChallengeNumber:
		p.printOnce("The number is " + field.Value)
		return nil
	case form.AsRecoveryCodes:
		for code := range strings.Lines(field.Value) {
			p.printOnce("  " + strings.TrimSpace(code))
		}
		return nil
	case form.AsHidden:
	default: // skip identity provider buttons and fields that only a browser can fill
		return nil
	}
	if err == nil {
		values.Set(field.Name, value)
	}
	return err
}

// promptLine prints prompt and reads one line from the terminal. It returns an error if there is no
// terminal.
func (p *loginPrompter) promptLine(ctx context.Context, prompt string) (string, error) {
	prompt = command.Printable(prompt)
	if p.terminal == nil {
		return "", fmt.Errorf("log in: the journey asks for %q, but there is no terminal: run the command interactively, or choose another journey with --journey", prompt)
	}
	p.printed = nil
	return p.terminal.ReadLine(ctx, prompt+": ")
}

// promptText returns the value for a text field. The first username field gets the value of --user,
// if set; otherwise the user is prompted, with the field's current value as the default.
func (p *loginPrompter) promptText(ctx context.Context, field form.Field) (string, error) {
	if strings.HasPrefix(field.Autocomplete, "username") && p.user != "" {
		name := p.user
		p.user = "" // use --user only once: a second username prompt means that it was rejected
		return name, nil
	}
	for _, rule := range field.Rules {
		p.printOnce(rule)
	}
	prompt := field.Label
	if field.Value != "" {
		if p.terminal == nil {
			return field.Value, nil
		}
		prompt += " [" + field.Value + "]"
	}
	input, err := p.promptLine(ctx, prompt)
	if input == "" {
		input = field.Value
	}
	return input, err
}

// promptSecret returns the value for a password field. If a password was passed on standard input,
// the first call returns that password. Otherwise promptSecret prompts without echo, and has the
// user type a new password twice.
func (p *loginPrompter) promptSecret(ctx context.Context, f form.Form, field form.Field) (string, error) {
	if input := string(p.password); input != "" {
		p.password = ""
		return input, nil
	}
	for _, rule := range field.Rules {
		p.printOnce(rule)
	}
	if p.terminal == nil {
		return p.promptLine(ctx, field.Label)
	}
	p.printed = nil
	for {
		input, err := p.terminal.ReadPassword(ctx, command.Printable(field.Label)+": ")
		if err != nil || !f.HasNewPassword || countSecretFields(f) > 1 {
			return input, err
		}
		repeated, err := p.terminal.ReadPassword(ctx, "Type it again: ")
		if err != nil || input == repeated {
			return input, err
		}
		p.printOnce("The entries do not match.")
	}
}

// countSecretFields returns the number of password fields in f. A form with more than one already
// asks the user to confirm a new password.
func countSecretFields(f form.Form) (n int) {
	for _, field := range f.Fields {
		if field.Widget == form.AsPassword {
			n++
		}
	}
	return n
}

// promptChoice prints the options of field as a numbered list and returns the value of the option
// that the user picks. If there is only one option, it is returned without a prompt.
func (p *loginPrompter) promptChoice(ctx context.Context, field form.Field) (string, error) {
	defaultIndex := 0
	for i, option := range field.Options {
		if option.Selected && field.Widget != form.AsButtons { // for buttons, the default is always the first button
			defaultIndex = i
		}
	}
	switch len(field.Options) {
	case 0:
		return "", nil
	case 1:
		return field.Options[0].Value, nil
	}
	p.printOnce(field.Label)
	for i, option := range field.Options {
		p.printOnce(fmt.Sprintf("  %d  %s", i+1, option.Label))
	}
	for {
		input, err := p.promptLine(ctx, fmt.Sprintf("Number [%d]", defaultIndex+1))
		if err != nil {
			return "", err
		}
		if input = strings.TrimSpace(input); input == "" {
			return field.Options[defaultIndex].Value, nil
		}
		if n, err := strconv.Atoi(input); err == nil && n >= 1 && n <= len(field.Options) {
			return field.Options[n-1].Value, nil
		}
	}
}

// promptYesNo asks a yes-or-no question and returns "true" or "false". An empty line means yes if
// defaultYes is true, and no otherwise.
func (p *loginPrompter) promptYesNo(ctx context.Context, question string, defaultYes bool) (string, error) {
	hint := "y/N"
	if defaultYes {
		hint = "Y/n"
	}
	for {
		input, err := p.promptLine(ctx, question+" ["+hint+"]")
		if err != nil {
			return "", err
		}
		switch strings.ToLower(strings.TrimSpace(input)) {
		case "":
			return strconv.FormatBool(defaultYes), nil
		case "y", "yes":
			return "true", nil
		case "n", "no":
			return "false", nil
		}
	}
}
