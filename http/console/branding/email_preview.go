package branding

import (
	"bytes"
	_ "embed"
	"html/template"

	"sojourn/http/console/ui"
	"sojourn/http/wire"
)

//go:embed email_preview.tmpl
var emailFrameSource string

// emailFrame is the document in the preview's frame. It has the email's HTML in a frame of its own, so
// that the email's styles do not affect the subject.
var emailFrame = template.Must(template.New("email").Parse(emailFrameSource)) //nolint:gochecknoglobals // parsed once

// previewEmail shows the stored email, or for a POST request the submitted text, as it would be sent.
func previewEmail(r *ui.Request, e email) error {
	var frame struct {
		wire.EmailPreview

		Problem string
	}
	draft, err := e.Draft(e.selectLanguage(r), e.selectText(r))
	if err == nil {
		frame.EmailPreview, err = r.Client.PreviewEmail(r.Context(), r.RealmPath(), draft)
	}
	if err != nil {
		frame.Problem = r.Explain(explainTextError(err)).Message
	}
	if frame.HTML != "" {
		frame.HTML += `<base target="_blank">` // links do nothing, because the sandbox forbids new windows
	}
	var document bytes.Buffer
	if err := emailFrame.Execute(&document, frame); err != nil {
		return err
	}
	return writeFrame(r, "text/html", document.Bytes())
}
