package applications

import (
	"net/http"
	"strconv"
	"time"

	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/manage/clients"
)

// rotateSecret asks how long the old secret stays valid, and then shows the new one. It also works
// for a realm that is managed from files, because those contain no secrets.
func rotateSecret(r *ui.Request) error {
	view, err := loadApplication(r, rotatePath)
	if err != nil {
		return err
	}
	if view.Client.Public {
		return ui.NotFound("This application has no secret", "It is a public client, which uses PKCE instead.")
	}
	dialog := newRotateDialog(r, view)
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	seconds, err := strconv.ParseUint(r.Field("keep-old"), 10, 31)
	if err != nil {
		return r.RenderDialog(dialog, ui.Invalid("keep-old", "choose how long the old secret stays valid"))
	}
	keepOld := time.Duration(seconds) * time.Second //nolint:gosec // seconds has at most 31 bits
	app, err := clients.RotateSecret(r.Context(), r.Client, r.RealmPath(), view.Client.ID, submittedRevision(r), keepOld)
	if client.IsStatus(err, http.StatusPreconditionFailed) {
		err = &ui.Error{
			Status:  http.StatusPreconditionFailed,
			Message: "The secret was not rotated, because the application has changed since you opened this page, or the form was sent twice. Cancel and start again.",
		}
	}
	if err != nil {
		return r.RenderDialog(dialog, explain(err))
	}
	intro := "The old secret is revoked. The application fails until you enter the new one."
	if keepOld > 0 {
		intro = "The old secret stays valid for " + describeLifetime(int64(keepOld/time.Second)) + ". Enter the new one in the application before then."
	}
	return renderCredentials(r, credentialsView{Title: view.Row.Name + " has a new secret", Intro: intro, Setup: newSetup(r, app, clients.DetectPreset(app))},
		clientCommand(r, "rotate-secret", app.ID, "--keep-old", clients.FormatDuration(keepOld)))
}

func newRotateDialog(r *ui.Request, view applicationView) ui.Dialog {
	keepOld := ui.Field{Type: ui.Radio, Name: "keep-old", Label: "The old secret stays valid for", Value: strconv.Itoa(int(clients.DefaultSecretGrace.Seconds()))}
	for _, seconds := range []int64{3600, 86400, 7 * 86400} {
		keepOld.Options = append(keepOld.Options, ui.Option{Value: strconv.FormatInt(seconds, 10), Label: describeLifetime(seconds)})
	}
	keepOld.Options = append(keepOld.Options, ui.Option{Value: "0", Label: "No time", Help: "Choose this if the secret has leaked. The application fails until it has the new secret."})
	effects := []string{"The new secret is shown once, on the next page.", "Tokens that the application already has stay valid. " + describeUse(view)}
	if expiry := view.Row.OldSecretExpiry; !expiry.IsZero() {
		effects = append(effects, "The secret from before the last rotation is revoked now. It would otherwise be valid for "+approximate(expiry.Sub(r.Now()))+".")
	}
	return ui.Dialog{
		Title: "Rotate the secret of " + view.Row.Name, Effects: effects, Commands: []string{clientCommand(r, "rotate-secret", view.Client.ID)},
		Form: ui.Form{Fields: []ui.Field{revisionField(view.Client), keepOld}, Submit: "Rotate secret", Destructive: true, Cancel: view.Row.Link},
	}
}
