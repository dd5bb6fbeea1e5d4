package clients

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// addedFrom returns the client that a preset creates with the values of the guides' examples.
func addedFrom(t *testing.T, p Preset) Client {
	t.Helper()
	r := Registration{ID: p.Name, Options: Options{URL: new(p.ExampleURL + "/")}}
	if p.ExampleURL == "" {
		r.URL = nil
	}
	if p.NeedsRedirect() {
		r.Redirects = []string{"https://app.example.com/callback"}
	}
	if p.Name == "service" {
		r.Scopes = []string{"read"}
	}
	r, err := p.Apply(r)
	if err == nil {
		err = r.Check()
	}
	if err != nil {
		t.Fatalf("%s: %v", p.Name, err)
	}
	const issuer = "https://login.example.com/am/oauth2"
	return Client{
		ID: r.ID, Public: r.Public, Redirects: r.Redirects, LogoutRedirects: r.LogoutRedirects, Scopes: r.Scopes,
		Issuer: issuer, AuthorizeURL: issuer + "/authorize", TokenURL: issuer + "/access_token", UserInfoURL: issuer + "/userinfo",
	}
}

func TestEachPresetIsDetectedAndConfigured(t *testing.T) {
	for _, p := range Presets() {
		app := addedFrom(t, p)
		if detected := DetectPreset(app).Name; detected != p.Name {
			t.Errorf("a client from the preset %s is detected as %s", p.Name, detected)
		}
		app.Secret = "NEW123"
		steps, err := p.Configure(app)
		if err != nil || strings.Contains(steps[0].Text, "NEW123") == p.Public {
			t.Errorf("%s: %q, %v", p.Name, steps, err)
		}
	}
}

func TestPresetsAgreeWithGuides(t *testing.T) {
	raw, err := os.ReadFile("../../../docs/guides/applications.md")
	if err != nil {
		t.Fatal(err)
	}
	guide := string(raw)
	for _, p := range slices.DeleteFunc(Presets(), func(p Preset) bool { return !p.IsProduct }) {
		app := addedFrom(t, p)
		steps, err := p.Configure(app)
		if err != nil {
			t.Fatal(err)
		}
		for _, step := range steps {
			if !strings.Contains(guide, "\n"+step.Text+"\n```") {
				t.Errorf("the guide for %s has no block with the preset's text:\n%s", p.Name, step.Text)
			}
		}
		command := "clients add " + p.Name + " --preset " + p.Name
		if p.ExampleURL != "" {
			command += " --url " + p.ExampleURL
		}
		if !strings.Contains(guide, command) {
			t.Errorf("the guide does not run %q", command)
		}
		for _, redirect := range app.Redirects {
			if !strings.Contains(guide, strings.TrimPrefix(redirect, p.ExampleURL)) {
				t.Errorf("the guide does not name the redirect URI %s of the preset %s", redirect, p.Name)
			}
		}
	}
}

func TestConfigurationRefusesValuesThatNeedQuoting(t *testing.T) {
	vault, err := FindPreset("vault")
	if err != nil {
		t.Fatal(err)
	}
	for _, edit := range []func(*Client){
		func(app *Client) { app.ID = "a b" },
		func(app *Client) { app.Redirects[0] = "https://vault.example.com/$(id)" + vault.Redirects[0] },
		func(app *Client) { app.Issuer += "/it's" },
	} {
		app := addedFrom(t, vault)
		edit(&app)
		if steps, err := vault.Configure(app); err == nil {
			t.Errorf("configuration for %+v: %q", app, steps)
		}
	}
}
