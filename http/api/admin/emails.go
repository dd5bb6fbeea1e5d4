package admin

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"sojourn/actors/node"
	"sojourn/http/api"
	"sojourn/http/service/config"
	"sojourn/http/wire"
	"sojourn/internal/mail"
	"sojourn/internal/ratelimit"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// BuiltInEmails provides the email templates that are part of the binary.
type BuiltInEmails interface {
	// Optional returns the templates that apply while a realm stores none, by name. They include those of the
	// journeys that the sign-in methods provide.
	Optional(realm.SignIn) map[string]json.RawMessage
	// ForJourney returns the template of a built-in journey, or nil. The argument stored is the realm's
	// stored template, and the result effective is the template that is actually sent. The two differ
	// if stored is an unedited template of an earlier release.
	ForJourney(name string, stored json.RawMessage) (builtIn, effective json.RawMessage)
	// SampleValues returns a value for each variable of the built-in templates, except the link.
	SampleValues(language string, now time.Time) map[string]any
}

// Emails holds the dependencies for previewing and testing email templates.
type Emails struct {
	BuiltIn BuiltInEmails
	// Host is the server's host name if there is no public URL.
	Host string
	// LoginPage returns the URL that a sample link points to.
	LoginPage    func() string
	Delivery     func() wire.EmailDelivery
	ServerInFile bool // see wire.EmailOverview
	// Send delivers an email without queueing it. The caller of the API receives the error's message.
	Send func(context.Context, mail.Message) error
	// SendThrough is like Send, with the given document of realm.KindMailServer.
	SendThrough func(ctx context.Context, server json.RawMessage, m mail.Message) error
	// User looks up the account of the caller, who receives test emails.
	User func(ctx context.Context, r realm.Name, name string) (identity.Identity, error)
}

const (
	testEmailsPerHour = 10      // for each caller and member
	maxTestSenders    = 1 << 10 // callers that the rate limiter counts separately
	// testEmailTimeout is shorter than the timeout of the request, so that the response can name the cause.
	testEmailTimeout   = 8 * time.Second
	sampleLinkLifetime = time.Hour
)

// emailHandler serves the overview, previews and tests of a realm's emails.
type emailHandler struct {
	Emails

	service *config.Service
	limiter *ratelimit.Limiter[string]
}

func (c Config) emailOperations() []api.Operation {
	h := emailHandler{Emails: c.Emails, service: c.Service, limiter: ratelimit.New[string](maxTestSenders, ratelimit.Refill{Attempts: testEmailsPerHour, Interval: time.Hour})}
	return []api.Operation{
		{Method: "GET", Path: "sojourn/emails", Run: h.list},
		{Method: "POST", Path: "sojourn/emails", Action: "preview", Run: h.preview},
		{Method: "POST", Path: "sojourn/emails", Action: "test", Run: h.sendTest},
		{Method: "POST", Path: "mailServers/{id}", Action: "test", Access: api.TopLevel, Run: h.testServer},
	}
}

// list responds with the templates that are in effect in the realm, sorted by name.
func (h emailHandler) list(r *api.Request) error {
	stored, err := h.service.Documents(r.Context(), realm.KindEmailTemplate, r.Realm)
	if err != nil {
		return err
	}
	byName := map[string]wire.EmailTemplate{}
	for name, template := range h.BuiltIn.Optional(r.Settings.SignIn) {
		byName[name] = wire.EmailTemplate{Name: name, Template: template, BuiltIn: template, Optional: true}
	}
	for _, d := range stored {
		t := byName[d.ID]
		t.Name = d.ID
		t.Revision = d.Rev
		t.Template = d.Body
		if builtIn, effective := h.BuiltIn.ForJourney(d.ID, d.Body); builtIn != nil {
			t.Optional = false // a stored journey may need it
			t.BuiltIn = builtIn
			t.Template = effective
		}
		t.Edited = t.BuiltIn != nil && !bytes.Equal(t.Template, t.BuiltIn)
		byName[d.ID] = t
	}
	overview := wire.EmailOverview{Delivery: h.Delivery(), ServerInFile: h.ServerInFile, Templates: []wire.EmailTemplate{}}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		overview.Templates = append(overview.Templates, byName[name])
	}
	return api.WriteJSON(r, overview)
}

// composeDraft renders the template in the request as a real email is rendered, with sample values. It
// does not resolve configuration placeholders, which may name secrets.
func (h emailHandler) composeDraft(r *api.Request) (draft wire.EmailDraft, m mail.Message, err error) {
	if err := decodeBody(r, &draft); err != nil {
		return draft, m, err
	}
	template, err := mail.DecodeTemplate(draft.Template)
	if err != nil {
		return draft, m, err
	}
	if template.HasUnresolvedSender() {
		template.From = ""
	}
	values := h.BuiltIn.SampleValues(draft.Language, r.Now)
	values[mail.LinkVariable] = mail.Secret(h.LoginPage())
	languages := []string{draft.Language, template.DefaultLocale}
	return draft, template.Compose("", mail.Content{
		Brand: mail.NewBrand(r.Settings, h.Host), Values: values, LinkLifetime: sampleLinkLifetime,
		Localize: func(translations map[string]string) string { return node.Localize(translations, languages, "") },
	}), nil
}

// preview responds with the rendered template. An attached logo is embedded as a data URL.
func (h emailHandler) preview(r *api.Request) error {
	_, m, err := h.composeDraft(r)
	if err != nil {
		return err
	}
	preview := wire.EmailPreview{Subject: m.Subject, Text: m.Body, HTML: m.Alternative}
	if m.HTML {
		preview.Text, preview.HTML = "", m.Body
	}
	if logo := m.Logo; logo != nil {
		dataURL := "data:" + logo.ContentType + ";base64," + base64.StdEncoding.EncodeToString(logo.Data)
		preview.HTML = strings.Replace(preview.HTML, `src="cid:`+logo.Name, `src="`+dataURL, 1)
	}
	return api.WriteJSON(r, preview)
}

// sendTest sends the rendered template to the caller, and responds once the SMTP server has accepted it.
func (h emailHandler) sendTest(r *api.Request) error {
	draft, m, err := h.composeDraft(r)
	if err != nil {
		return err
	}
	delivery := h.Delivery()
	if delivery == wire.DeliveryNone {
		return &api.ConflictError{Reason: "No test email was sent, because no SMTP server is configured: add one under Branding > Emails in the admin console, or set mail.host"}
	}
	if m.To, err = h.findRecipient(r, draft.To); err != nil {
		return err
	}
	return h.deliverTest(r, m, delivery, h.Send)
}

// deliverTest sends m within the caller's rate limit, and responds with the result.
func (h emailHandler) deliverTest(r *api.Request, m mail.Message, delivery wire.EmailDelivery, send func(context.Context, mail.Message) error) error {
	if !h.limiter.Try(r.CallerID, testEmailsPerHour, r.Now).Allowed {
		return api.Error{
			Status: http.StatusTooManyRequests, RetryAfter: time.Hour,
			Message: fmt.Sprintf("No test email was sent, because the limit is %d per hour: try again later", testEmailsPerHour),
		}
	}
	m.ID, m.Subject = rand.Text(), "[Test] "+m.Subject
	ctx, cancel := context.WithTimeout(r.Context(), testEmailTimeout)
	defer cancel()
	if err := send(ctx, m); err != nil {
		if ctx.Err() != nil {
			err = fmt.Errorf("no response within %v: check its host and port", testEmailTimeout)
		}
		return api.Error{Status: http.StatusBadGateway, Message: fmt.Sprintf("The SMTP server did not accept the test email: %.500s", err.Error())}
	}
	return api.WriteJSON(r, wire.TestEmail{To: m.To, Delivery: delivery})
}

// findRecipient returns the address for a test email. It is the caller's own, so that the action
// cannot relay email to others. Only the operator, who has no account, specifies one.
func (h emailHandler) findRecipient(r *api.Request, requested string) (string, error) {
	if r.CallerID == api.OperatorID {
		address, err := mail.NormalizeAddress(requested)
		if err != nil {
			return "", api.BadRequest("A test email with the cluster secret needs a recipient: specify one valid email address")
		}
		return address, nil
	}
	if r.IsAutomated() {
		return "", api.Error{Status: http.StatusForbidden, Message: "A service client has no address for a test email: log in as a user, or use the cluster secret"}
	}
	if requested != "" {
		return "", api.BadRequest("A test email goes only to your own address: omit the recipient")
	}
	caller, err := r.CallerSession()
	if err != nil {
		return "", err
	}
	user, err := h.User(r.Context(), caller.Principal.Realm, caller.Principal.Username)
	if err != nil && !errors.Is(err, identity.ErrNotFound) {
		return "", err
	}
	address, err := mail.NormalizeAddress(user.FirstValue(identity.AttributeEmail))
	if err != nil {
		return "", &api.ConflictError{Reason: "No test email was sent, because your account has no valid email address: add one to your account"}
	}
	return address, nil
}

// decodeBody decodes the request's JSON body into dst.
func decodeBody(r *api.Request, dst any) error {
	body, err := r.Body()
	if err == nil && json.Unmarshal(body, dst) != nil {
		return api.ErrNotJSON
	}
	return err
}
