// Package emails edits, resets and tests a realm's email templates through the REST API. The command
// "sojourn emails" and the console both use it.
package emails

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/text/language"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/mail"
)

// Template is the template that is in effect for one email. Save and Reset fail with status 412 if the
// stored template has changed since this value was read.
type Template struct {
	wire.EmailTemplate

	// Decoded is as much of the template as could be decoded.
	Decoded mail.Template
}

// Text is an email in one language. Button labels the link of a branded email.
type Text struct{ Subject, Body, Button string }

// NotFoundError reports that a realm has no email template with a name.
type NotFoundError struct{ Realm, Name string }

func (e *NotFoundError) Error() string {
	return fmt.Sprintf("there is no email template %q in realm %s; \"sojourn emails list\" shows all", e.Name, e.Realm)
}

// TextError reports an invalid part of a text. Part is "subject", "body" or "language".
type TextError struct{ Part, Problem string }

func (e *TextError) Error() string { return "the " + e.Part + " is invalid: " + e.Problem }

// List returns a realm's templates, and how the server delivers emails.
func List(ctx context.Context, c *client.Client, realmPath string) ([]Template, wire.EmailDelivery, error) {
	overview, err := c.Emails(ctx, realmPath)
	if err != nil {
		return nil, "", fmt.Errorf("list the emails of realm %s: %w", realmPath, err)
	}
	all := make([]Template, len(overview.Templates))
	for i, t := range overview.Templates {
		all[i].EmailTemplate = t
		all[i].Decoded, _ = mail.DecodeTemplate(t.Template) // an invalid template must stay editable
	}
	return all, overview.Delivery, nil
}

// Find returns a realm's template with the given name, or a *NotFoundError.
func Find(ctx context.Context, c *client.Client, realmPath, name string) (Template, error) {
	all, _, err := List(ctx, c, realmPath)
	if err != nil {
		return Template{}, err
	}
	at := slices.IndexFunc(all, func(t Template) bool { return t.Name == name })
	if at < 0 {
		return Template{}, &NotFoundError{realmPath, name}
	}
	return all[at], nil
}

// Status returns the template's status: "disabled", "custom" (there is no built-in version), "edited"
// or "built-in".
func (t Template) Status() string {
	switch {
	case !t.Decoded.Enabled:
		return "disabled"
	case t.BuiltIn == nil:
		return "custom"
	case t.Edited:
		return "edited"
	}
	return "built-in"
}

// Languages returns the tags of the template's languages, sorted.
func (t Template) Languages() []string { return slices.Sorted(maps.Keys(t.Decoded.Bodies)) }

// DefaultLanguage returns the language to show if the user has chosen none.
func (t Template) DefaultLanguage() string {
	for _, tag := range append([]string{t.Decoded.DefaultLocale, "en"}, t.Languages()...) {
		if _, ok := t.Decoded.Bodies[tag]; ok {
			return tag
		}
	}
	return "en"
}

// Text returns the email in one language. It is empty for a language that the template lacks.
func (t Template) Text(tag string) Text { return textOf(t.Decoded, tag) }

func textOf(t mail.Template, tag string) Text {
	return Text{t.Subjects[tag], t.Bodies[tag], t.Buttons[tag]}
}

// EditedLanguages returns the languages whose text differs from the built-in version.
func (t Template) EditedLanguages() []string {
	builtIn, _ := mail.DecodeTemplate(t.BuiltIn) // without a built-in version, all languages differ
	return slices.DeleteFunc(t.Languages(), func(tag string) bool { return t.Text(tag) == textOf(builtIn, tag) })
}

// Draft returns the template with one language replaced or added, or a *TextError. It retains the
// other languages and the fields that Sojourn does not use.
func (t Template) Draft(tag string, text Text) (wire.EmailDraft, error) {
	if err := t.checkText(tag, text); err != nil {
		return wire.EmailDraft{}, err
	}
	var document map[string]any
	if err := json.Unmarshal(t.Template, &document); err != nil {
		return wire.EmailDraft{}, fmt.Errorf("read email template %s: %w", t.Name, err)
	}
	document["subject"], document["message"] = withText(t.Decoded.Subjects, tag, text.Subject), withText(t.Decoded.Bodies, tag, text.Body)
	if t.Decoded.Branded {
		document["button"] = withText(t.Decoded.Buttons, tag, text.Button)
	}
	raw, err := json.Marshal(document)
	if err == nil {
		_, err = mail.DecodeTemplate(raw)
	}
	if invalid, ok := errors.AsType[*mail.TemplateError](err); ok {
		if part := map[string]string{"subject." + tag: "subject", "message." + tag: "body"}[invalid.Field]; part != "" {
			return wire.EmailDraft{}, &TextError{part, invalid.Detail}
		}
		err = nil // the server reports errors in the template's other fields
	}
	return wire.EmailDraft{Template: raw, Language: tag}, err
}

// checkText returns an error if the language tag is invalid, the subject or body is empty, or the
// body lacks a link that users need.
func (t Template) checkText(tag string, text Text) error {
	_, isKnown := t.Decoded.Bodies[tag]
	switch _, err := language.Parse(tag); {
	case err != nil && !isKnown:
		return &TextError{"language", fmt.Sprintf("%.40q is not a language tag such as it or pt-BR", tag)}
	case strings.TrimSpace(text.Subject) == "":
		return &TextError{"subject", "it is empty"}
	case strings.TrimSpace(text.Body) == "":
		return &TextError{"body", "it is empty"}
	}
	return t.checkLink(text.Body)
}

// checkLink returns an error if body lacks a link that users need.
func (t Template) checkLink(body string) error {
	const link = "object." + mail.LinkVariable
	if strings.Contains(string(t.BuiltIn), link) && !strings.Contains(body, link) {
		return &TextError{"body", "users need the link to continue, so put {{" + link + "}} on a separate line"}
	}
	return nil
}

// withText returns a copy of texts with one language replaced, or removed if text is empty.
func withText(texts map[string]string, tag, text string) map[string]string {
	changed := map[string]string{}
	maps.Copy(changed, texts)
	if changed[tag] = text; text == "" {
		delete(changed, tag)
	}
	return changed
}

// Save replaces or adds one language of a template.
func Save(ctx context.Context, c *client.Client, realmPath string, t Template, tag string, text Text) error {
	draft, err := t.Draft(tag, text)
	if err != nil {
		return err
	}
	return put(ctx, c, realmPath, t, draft.Template)
}

// Replace stores a document in the format of the REST API instead of the template t.
func Replace(ctx context.Context, c *client.Client, realmPath string, t Template, document []byte) error {
	decoded, _ := mail.DecodeTemplate(document) // the server reports an invalid template
	for _, tag := range slices.Sorted(maps.Keys(decoded.Bodies)) {
		if err := t.checkLink(decoded.Bodies[tag]); err != nil {
			return fmt.Errorf("language %s: %w", tag, err)
		}
	}
	return put(ctx, c, realmPath, t, document)
}

func put(ctx context.Context, c *client.Client, realmPath string, t Template, document []byte) error {
	if err := c.PutEmailTemplateIfMatch(ctx, realmPath, t.Name, t.Revision, document); err != nil {
		return fmt.Errorf("store email template %s in realm %s: %w", t.Name, realmPath, err)
	}
	return nil
}

// Reset restores the built-in version of a template in all languages. A journey's template is replaced
// instead of deleted, because the journey fails without it.
func Reset(ctx context.Context, c *client.Client, realmPath string, t Template) (err error) {
	switch {
	case t.BuiltIn == nil:
		err = errors.New("it has no built-in version")
	case !t.Edited:
	case t.Optional:
		err = c.DeleteEmailTemplateIfMatch(ctx, realmPath, t.Name, cmp.Or(t.Revision, "none"))
	default:
		err = c.PutEmailTemplateIfMatch(ctx, realmPath, t.Name, t.Revision, t.BuiltIn)
	}
	if err != nil {
		return fmt.Errorf("reset email template %s in realm %s: %w", t.Name, realmPath, err)
	}
	return nil
}
