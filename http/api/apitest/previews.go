package apitest

import (
	"context"
	"encoding/json"
	"net/url"
	"time"

	"sojourn/http/api/admin"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// BuiltInTemplate is the text of the built-in emails "invitation", which is optional, and
// "resetPassword", which belongs to a journey.
const BuiltInTemplate = `{"branded":true,"button":{"en":"Open"},"message":{"de":"Hallo {{object.userName}}\n{{object.resumeURI}}",` +
	`"en":"Hello {{object.userName}}\n{{object.resumeURI}}"},"mimeType":"text/plain","subject":{"de":"Willkommen","en":"Welcome"}}`

// builtInEmails implements admin.BuiltInEmails.
type builtInEmails struct{}

func (builtInEmails) Optional(realm.SignIn) map[string]json.RawMessage {
	return map[string]json.RawMessage{"invitation": json.RawMessage(BuiltInTemplate)}
}

func (builtInEmails) ForJourney(name string, stored json.RawMessage) (builtIn, effective json.RawMessage) {
	if name != "resetPassword" {
		return nil, stored
	}
	return json.RawMessage(BuiltInTemplate), stored
}

func (builtInEmails) SampleValues(string, time.Time) map[string]any {
	return map[string]any{"userName": "bjensen"}
}

// echoTrials is an admin.TrialRunner whose identity provider returns the code as the user's ID.
type echoTrials struct{}

func (echoTrials) Start(_ context.Context, t admin.Trial) (authURL, failure string, err error) {
	return "https://idp.example.com/authorize?state=" + url.QueryEscape(t.State), "", nil
}

func (echoTrials) Finish(_ context.Context, _ admin.Trial, parameters map[string]string) (wire.ProviderTrialResult, error) {
	subject := parameters["code"]
	return wire.ProviderTrialResult{Subject: subject, Claims: map[string]any{"sub": subject}, Error: parameters["error"]}, nil
}
