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

// visitor answers a journey at a terminal, as somebody does on the login page: both have the
// same form.
type visitor struct {
	env      command.Env
	terminal *command.Terminal // nil for a script
	user     string            // who logs in, if that was said
	known    string            // who did last
	password wire.Password     // of the standard input; empty once it was given
	given    form.Answers
	said     []string // since somebody has answered
	lacks    string   // what the journey has asked for that no terminal has
}

// answer fills in a step.
func (v *visitor) answer(ctx context.Context, step *wire.Step) error {
	texts, err := language.Load()
	if err != nil {
		return err
	}
	v.given = v.given.WithLoginHint(v.known)
	f := form.New(step, texts.Negotiate("en"), v.given)
	v.say(form.PlainText(f.Header))
	v.say(form.PlainText(f.Description))
	if err := v.cannot(f); err != nil {
		return err
	}
	values := url.Values{form.FieldAuthID: {f.AuthID}, form.FieldKinds: {f.Kinds}}
	for _, field := range f.Fields {
		if err := v.fill(ctx, f, field, values); err != nil {
			return err
		}
	}
	if f.Wait > 0 {
		if err := v.wait(ctx, f, values); err != nil {
			return err
		}
	}
	if v.given, err = form.ParseAnswers(values); err != nil {
		return err
	}
	if v.given.PasswordMismatch { // the form says so
		return v.answer(ctx, step)
	}
	*step = v.given.FilledStep()
	return nil
}

// say shows a text, once until somebody answers: who waits is told the same again and again.
func (v *visitor) say(text string) {
	if text != "" && !slices.Contains(v.said, text) {
		v.said = append(v.said, text)
		fmt.Fprintln(v.env.Stderr, command.Printable(text))
	}
}

// wait waits as long as the journey wants, unless somebody takes a way out.
func (v *visitor) wait(ctx context.Context, f form.Form, values url.Values) error {
	wait := time.Duration(f.Wait) * time.Millisecond
	if len(f.Beside) == 0 || v.terminal == nil {
		select {
		case <-time.After(wait):
			return nil
		case <-ctx.Done():
			return command.ErrGivenUp
		}
	}
	out := f.Beside[0]
	v.say("Press Enter for: " + out.Options[0].Label)
	entered, err := v.terminal.Wait(ctx, wait)
	if entered {
		var value string
		value, err = v.choose(ctx, out)
		values.Set(out.Name, value)
	}
	return err
}

// cannot refuses what a terminal has no way to answer. Of passkeys and applications the
// journey itself hears that they are not here, for it may have another way.
func (v *visitor) cannot(f form.Form) error {
	v.lacks = ""
	switch {
	case f.Passkey != "":
		v.lacks = "a passkey"
		return nil
	case f.Native:
		v.lacks = "a mobile app"
		return nil
	case f.Redirect != nil:
		v.lacks = "the page " + command.Printable(f.Redirect.URL)
		if u, err := url.Parse(f.Redirect.URL); err == nil && u.Host != "" { // all else of it is for a browser
			v.lacks = "a page of " + command.Printable(u.Host)
		}
	case len(f.UnsupportedTypes) > 0:
		v.lacks = command.Printable(strings.Join(f.UnsupportedTypes, ", "))
	case f.Texts:
		for _, field := range f.Fields {
			v.say(form.PlainText(field.Text))
		}
		return errors.New("log in: this journey continues outside the terminal: choose another one with --journey")
	default:
		return nil
	}
	return fmt.Errorf("log in: %w", &lackError{v.lacks})
}

// lackError is what a journey wants and a terminal has not.
type lackError struct{ what string }

func (e *lackError) Error() string {
	return "the journey requires " + e.what + ", which a terminal cannot provide: choose another journey with --journey"
}

// fill answers one field.
func (v *visitor) fill(ctx context.Context, f form.Form, field form.Field, values url.Values) (err error) {
	for _, fault := range field.Faults {
		v.say(fault)
	}
	value := field.Value
	switch field.As {
	case form.AsText:
		value, err = v.text(ctx, field)
	case form.AsPassword:
		value, err = v.secret(ctx, f, field)
	case form.AsRadio, form.AsSelect, form.AsButtons:
		value, err = v.choose(ctx, field)
	case form.AsCheckbox:
		value, err = v.agree(ctx, field.Label, field.Checked)
	case form.AsTerms:
		v.say(form.PlainText(field.Text))
		value, err = v.agree(ctx, "Do you agree?", false)
	case form.AsConsent:
		v.say(field.Label)
		v.say(form.PlainText(field.Text))
		for _, one := range field.Options {
			v.say("  " + one.Label)
		}
		if !field.Last {
			return nil
		}
		field.Name = form.FieldConsent
		value, err = v.agree(ctx, "Do you allow it?", false)
	case form.AsNote:
		v.say(form.PlainText(field.Text))
		return nil
	case form.AsQRCode:
		if field.Value == "" { // a phone for push needs more than a key
			v.say("Open this URL on your phone: " + string(field.App))
		} else {
			v.say("Type this key into your authenticator app: " + strings.ReplaceAll(field.Value, "\n", " "))
		}
		return nil
	case form.AsChallengeNumber:
		v.say("The number is " + field.Value)
		return nil
	case form.AsRecoveryCodes:
		for code := range strings.Lines(field.Value) {
			v.say("  " + strings.TrimSpace(code))
		}
		return nil
	case form.AsHidden:
	default: // providers beside a password, and what only a browser tells
		return nil
	}
	if err == nil {
		values.Set(field.Name, value)
	}
	return err
}

// ask asks for a line that the journey needs.
func (v *visitor) ask(ctx context.Context, prompt string) (string, error) {
	prompt = command.Printable(prompt)
	if v.terminal == nil {
		return "", fmt.Errorf("log in: the journey asks for %q, but there is no terminal: run the command interactively, or choose another journey with --journey", prompt)
	}
	v.said = nil
	return v.terminal.Line(ctx, prompt+": ")
}

func (v *visitor) text(ctx context.Context, field form.Field) (string, error) {
	if strings.HasPrefix(field.Complete, "username") && v.user != "" {
		name := v.user
		v.user = "" // asked again, it was the wrong one
		return name, nil
	}
	for _, rule := range field.Rules {
		v.say(rule)
	}
	prompt := field.Label
	if field.Value != "" {
		if v.terminal == nil {
			return field.Value, nil
		}
		prompt += " [" + field.Value + "]"
	}
	text, err := v.ask(ctx, prompt)
	if text == "" {
		text = field.Value
	}
	return text, err
}

func (v *visitor) secret(ctx context.Context, f form.Form, field form.Field) (string, error) {
	if text := string(v.password); text != "" {
		v.password = ""
		return text, nil
	}
	for _, rule := range field.Rules {
		v.say(rule)
	}
	if v.terminal == nil {
		return v.ask(ctx, field.Label)
	}
	v.said = nil
	for {
		text, err := v.terminal.Hidden(ctx, command.Printable(field.Label)+": ")
		if err != nil || !f.Chooses || secrets(f) > 1 {
			return text, err
		}
		again, err := v.terminal.Hidden(ctx, "Type it again: ")
		if err != nil || text == again {
			return text, err
		}
		v.say("The entries do not match.")
	}
}

// secrets counts the fields that nobody sees: a journey that has a new password typed twice asks
// for both at once.
func secrets(f form.Form) (n int) {
	for _, field := range f.Fields {
		if field.As == form.AsPassword {
			n++
		}
	}
	return n
}

// choose asks for one of several. Where there is only one, nobody is asked.
func (v *visitor) choose(ctx context.Context, field form.Field) (string, error) {
	preset := 0
	for i, one := range field.Options {
		if one.Chosen && field.As != form.AsButtons { // of which the first goes on
			preset = i
		}
	}
	switch len(field.Options) {
	case 0:
		return "", nil
	case 1:
		return field.Options[0].Value, nil
	}
	v.say(field.Label)
	for i, one := range field.Options {
		v.say(fmt.Sprintf("  %d  %s", i+1, one.Label))
	}
	for {
		text, err := v.ask(ctx, fmt.Sprintf("Number [%d]", preset+1))
		if err != nil {
			return "", err
		}
		if text = strings.TrimSpace(text); text == "" {
			return field.Options[preset].Value, nil
		}
		if n, err := strconv.Atoi(text); err == nil && n >= 1 && n <= len(field.Options) {
			return field.Options[n-1].Value, nil
		}
	}
}

// agree asks for yes or no.
func (v *visitor) agree(ctx context.Context, question string, preset bool) (string, error) {
	hint := "y/N"
	if preset {
		hint = "Y/n"
	}
	for {
		text, err := v.ask(ctx, question+" ["+hint+"]")
		if err != nil {
			return "", err
		}
		switch strings.ToLower(strings.TrimSpace(text)) {
		case "":
			return strconv.FormatBool(preset), nil
		case "y", "yes":
			return "true", nil
		case "n", "no":
			return "false", nil
		}
	}
}
