package branding

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"strings"

	"sojourn/http/console/ui"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// pageSettings holds values of the settings group "pages", by the setting's name.
type pageSettings map[string]any

func (p pageSettings) document() ([]byte, error) { return json.Marshal(map[string]any{"pages": p}) }

// decode returns the theme with these settings. It uses the default for an invalid value, and reports
// one such value as an error of the form field that has the setting's name.
func (p pageSettings) decode() (realm.Theme, error) {
	document, err := p.document()
	if err != nil {
		return realm.Theme{}, err
	}
	decoded, err := settings.Layers{Process: realm.DefaultDeployment(), Realm: map[string]json.RawMessage{realm.DocumentSojourn: document}}.Settings()
	if invalid, ok := errors.AsType[*realm.SettingError](err); ok {
		err = ui.Invalid(strings.TrimPrefix(invalid.Attribute, "pages."), invalid.Detail)
	}
	return decoded.Theme, err
}

// storedTheme is a realm's effective theme, with the revision of its settings document.
type storedTheme struct {
	realm.Theme

	settings pageSettings
	revision string
}

func loadTheme(r *ui.Request) (storedTheme, error) {
	body, revision, err := r.Client.SettingsWithRevision(r.Context(), r.RealmPath(), realm.DocumentSojourn)
	if err != nil {
		return storedTheme{}, err
	}
	var document struct {
		Pages pageSettings `json:"pages"`
	}
	if err := json.Unmarshal(body, &document); err != nil {
		return storedTheme{}, err
	}
	theme, err := document.Pages.decode()
	return storedTheme{theme, document.Pages, revision}, err
}

// change is the difference between a submitted form and the stored theme.
type change struct {
	settings pageSettings // new values
	patch    pageSettings // the merge patch, if it differs from settings
	commands []string
}

// readChange reads a submitted form. With an error, it returns the part of the change that is valid.
type readChange func(r *ui.Request, current storedTheme) (change, error)

// saveChange stores the submitted form and redirects to target. If it fails, it writes no response.
func saveChange(r *ui.Request, current storedTheme, read readChange, target string) error {
	c, err := read(r, current)
	if err != nil {
		return err
	}
	if len(c.settings) == 0 {
		return r.Redirect(target, ui.Notice{Text: "The login pages already have these settings."})
	}
	if _, err := c.settings.decode(); err != nil {
		return err
	}
	maps.Copy(c.settings, c.patch)
	patch, err := c.settings.document()
	if err != nil {
		return err
	}
	if err := r.Client.ChangeSettingsIfMatch(r.Context(), r.RealmPath(), realm.DocumentSojourn, cmp.Or(r.Field(revisionField), "none"), patch); err != nil {
		return err
	}
	return r.Redirect(target, ui.Notice{Text: "Your changes have been saved.", Command: strings.Join(c.commands, " && ")})
}

func setCommand(r *ui.Request, assignments ...string) string {
	return ui.GlobalCommand(append([]string{"realms", "set", r.RealmPath(), realm.DocumentSojourn}, assignments...)...)
}

func getCommand(r *ui.Request) string {
	return ui.GlobalCommand("realms", "get", r.RealmPath(), realm.DocumentSojourn)
}

// previewLogin returns a route handler that shows the login page with the stored theme, or for a POST
// request with the submitted form applied to it.
func previewLogin(read readChange) func(*ui.Request) error {
	return func(r *ui.Request) error {
		current, err := loadTheme(r)
		if err != nil {
			return writeFrame(r, "text/plain", []byte("The preview is not available. "+r.Explain(err).Message))
		}
		var c change
		var readErr error
		if r.IsPost() {
			c, readErr = read(r, current)
		}
		maps.Copy(current.settings, c.settings)
		theme, decodeErr := current.settings.decode()
		problem := ""
		if err := cmp.Or(readErr, decodeErr); err != nil {
			problem = "This cannot be saved: " + r.Explain(err).Message
		}
		page, err := r.PreviewLogin(theme, r.Query("language"), problem)
		if err != nil {
			return err
		}
		return writeFrame(r, "text/html", page)
	}
}
