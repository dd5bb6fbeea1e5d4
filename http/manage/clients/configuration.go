package clients

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"text/template"
)

// presetFiles holds a template for each preset. A line that starts with "## " is the instruction of a
// step, and the following lines are the text to paste.
//
//go:embed presets/*.txt
var presetFiles embed.FS

// SecretPlaceholder stands for the client secret in a configuration, once the secret cannot be shown.
const SecretPlaceholder = "SECRET"

// A Step is one part of an application's configuration.
type Step struct {
	Instruction string `json:"instruction"`
	// Text is what to paste. It may be empty.
	Text string `json:"text,omitempty"`
}

// plainText matches text that needs no quoting in a shell or in the configuration formats of presets.
var plainText = regexp.MustCompile(`^[A-Za-z0-9._:/@%+-]*$`)

func isPlainText(text string) bool { return plainText.MatchString(text) }

// Configure returns the configuration for the application that uses the client app, whose endpoints
// must be loaded. It fails for values that would need quoting, so that the result is safe to paste
// into a shell.
func (p Preset) Configure(app Client) ([]Step, error) {
	data := struct {
		Client
		BaseURL, Redirect, Discovery string
	}{Client: app, BaseURL: p.findBaseURL(app), Discovery: app.Issuer + "/.well-known/openid-configuration"}
	data.Secret = cmp.Or(app.Secret, SecretPlaceholder)
	if len(app.Redirects) > 0 {
		data.Redirect = app.Redirects[0]
	}
	switch {
	case app.Issuer == "":
		return nil, errors.New("there is no configuration to paste, because the issuer is unknown")
	case p.ExampleURL != "" && data.BaseURL == "":
		return nil, fmt.Errorf("there is no configuration for %s, because no redirect URI ends with %s", p.Title, p.Redirects[0])
	case !isPlainText(app.ID + app.Issuer + strings.Join(app.Scopes, "") + strings.Join(app.Audiences, "") + data.Redirect + data.BaseURL):
		return nil, errors.New("there is no configuration to paste, because the client ID, a scope or a URL has special characters: enter the values by hand")
	}
	name := p.Name + ".txt"
	parsed, err := template.New(name).Funcs(template.FuncMap{"join": strings.Join}).ParseFS(presetFiles, "presets/"+name)
	if err != nil {
		return nil, err
	}
	var text strings.Builder
	if err := parsed.Execute(&text, data); err != nil {
		return nil, err
	}
	var steps []Step
	for part := range strings.SplitSeq(strings.TrimPrefix(text.String(), "## "), "\n## ") {
		instruction, block, _ := strings.Cut(part, "\n")
		steps = append(steps, Step{instruction, strings.TrimSpace(block)})
	}
	return steps, nil
}
