package branding

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"html/template"
	"math"
	"slices"
	"strings"

	"sojourn/http/console/ui"
	"sojourn/http/manage/logo"
	"sojourn/internal/realm"
)

const (
	// uploadField is the form field that carries an uploaded logo when the form is shown again after an
	// error, because a server cannot prefill a file input.
	uploadField     = "upload"
	uploadNameField = "upload-name"
	removeField     = "remove-logo"
)

// appearancePage is the form for a realm's name, logo, color, links and custom CSS.
type appearancePage struct {
	editor

	Logo template.URL // only for an img element
}

func editAppearance(r *ui.Request) error {
	current, err := loadTheme(r)
	if err != nil {
		return err
	}
	page := appearancePage{
		editor: editor{Sections: listSections(r, "/branding"), PreviewURL: r.URL("/branding/preview"), Form: ui.Form{Fields: appearanceFields(current)}},
	}
	failure := page.Form.Merge(r)
	if r.IsPost() && failure == nil {
		if failure = saveChange(r, current, readAppearance, r.URL("/branding")); failure == nil {
			return nil
		}
	}
	status := page.prepare(r, failure)
	upload, fileName, _ := readUpload(r) // the form already reports an invalid file
	for i := range page.Form.Fields {
		switch field := &page.Form.Fields[i]; {
		case field.Name == uploadField:
			field.Value = upload
		case field.Name == uploadNameField:
			field.Value = fileName
		case field.Name == "accent" && field.Error == "":
			field.Help = describeContrast(field.Value)
		}
	}
	page.Logo = template.URL(cmp.Or(upload, current.Logo)) //nolint:gosec // checked by logo.Read or realm.CheckLogo
	return r.Render(ui.Page{Title: "Branding", Template: "appearance", Data: page, Status: status, Commands: []string{getCommand(r)}})
}

func appearanceFields(current storedTheme) []ui.Field {
	fields := []ui.Field{
		{Type: ui.Hidden, Name: revisionField, Value: current.revision},
		{Type: ui.Hidden, Name: uploadField},
		{Type: ui.Hidden, Name: uploadNameField},
		{Name: "name", Label: "Name", Value: current.Name, Help: "Your organization or service. It appears in page titles and emails."},
		{Type: ui.File, Name: "logo", Label: "Logo", Accept: "image/png,image/jpeg,image/gif,image/webp,image/svg+xml", Help: logo.Limits + ". Many email clients do not show SVG."},
	}
	if current.Logo != "" {
		fields = append(fields, ui.Field{Type: ui.Checkbox, Name: removeField, Label: "Remove the logo"})
	}
	return append(fields,
		ui.Field{Name: "accent", Label: "Color", Value: current.Accent, Placeholder: realm.Theme{}.AccentColor().String(), Code: true, Help: "A color such as #17604f."},
		ui.Field{
			Type: ui.TextArea, Name: "links", Label: "Footer links", Value: strings.Join(formatLinks(current.Links), "\n"), Rows: 2, Code: true,
			Placeholder: "Privacy|https://example.com/privacy", Help: "One on each line, as text|URL.",
		},
		ui.Field{
			Type: ui.TextArea, Name: "stylesheet", Label: "Custom CSS", Value: current.Style, Rows: 5, Code: true,
			Placeholder: "main { border-radius: 0 }", Help: "Up to 16 KiB, applied after the built-in styles. It cannot load anything from other sites.",
		})
}

func formatLinks(links []realm.Link) (lines []string) {
	for _, link := range links {
		lines = append(lines, link.Text+"|"+link.URL)
	}
	return lines
}

// readAppearance reads the submitted form for a realm's name, logo, color, links and CSS. It implements
// readChange.
func readAppearance(r *ui.Request, current storedTheme) (change, error) {
	c := change{settings: pageSettings{}}
	var assignments []string
	for _, s := range []struct{ name, stored string }{{"name", current.Name}, {"accent", current.Accent}, {"stylesheet", current.Style}} {
		if value := r.Field(s.name); value != strings.TrimSpace(s.stored) {
			c.settings[s.name], assignments = value, append(assignments, "pages."+s.name+"="+value)
		}
	}
	if links := r.Lines("links"); !slices.Equal(links, formatLinks(current.Links)) {
		encoded, _ := json.Marshal(links) // strings can always be encoded
		c.settings["links"], assignments = links, append(assignments, "pages.links="+string(encoded))
	}
	upload, fileName, err := readUpload(r)
	switch {
	case upload != "" && upload != current.Logo:
		c.settings["logo"], c.commands = upload, []string{ui.GlobalCommand("realms", "set-logo", r.RealmPath(), fileName)}
	case upload == "" && r.Checked(removeField) && current.Logo != "":
		c.settings["logo"], assignments = "", append(assignments, "pages.logo=")
	}
	if len(assignments) > 0 {
		c.commands = append(c.commands, setCommand(r, assignments...))
	}
	return c, err
}

// readUpload returns the logo that the form submits as a data URL, or "", and the name of its file.
func readUpload(r *ui.Request) (dataURL, fileName string, err error) {
	fileName, content, err := r.File("logo")
	switch {
	case err != nil:
		return "", "", err
	case fileName != "":
		dataURL, err = logo.Read(bytes.NewReader(content))
	case r.Field(uploadField) != "" && !r.Checked(removeField):
		dataURL, err = logo.ReadDataURL(r.Field(uploadField))
	}
	if err != nil {
		return "", "", ui.Invalid("logo", err.Error())
	}
	return dataURL, cmp.Or(fileName, r.Field(uploadNameField)), nil
}

// describeContrast returns the result of the contrast check for a color, or for the default if it is empty.
func describeContrast(accent string) string {
	if err := realm.CheckAccent(accent); err != nil {
		return "Not usable: " + err.Error() + "."
	}
	ratio := realm.Theme{Accent: accent}.AccentColor().Contrast(realm.Color{0xff, 0xff, 0xff})
	return fmt.Sprintf("For links and buttons. Its contrast of %.1f:1 against white meets WCAG AA. Dark mode uses a lighter variant.", math.Floor(ratio*10)/10)
}

// showContrast responds with the contrast check of a color, which the page's JavaScript shows while the
// administrator types.
func showContrast(r *ui.Request) error {
	return writeFrame(r, "text/plain", []byte(describeContrast(strings.TrimSpace(r.Query("color")))))
}
