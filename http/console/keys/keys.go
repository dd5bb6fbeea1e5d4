// Package keys is the console's screen for the cluster's signing and encryption keys.
package keys

import (
	"embed"
	"fmt"
	"html/template"
	"io/fs"
	"slices"
	"strings"
	"time"

	"sojourn/cts/clientside"
	"sojourn/http/console/ui"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

//go:embed *.html
var files embed.FS

const listPath = "/keys"

// Screen returns the screen.
func Screen() ui.Screen {
	const role = realm.Administrator
	return ui.Screen{
		ParentTab: "Settings", Files: []fs.FS{files},
		Funcs: template.FuncMap{"purpose": describePurpose, "age": func(now, since time.Time) string { return ui.Ago(now.Sub(since)) }},
		Routes: []ui.Route{
			{Path: listPath, Role: role, Global: true, Get: list},
			{Path: listPath + "/rotate", Role: role, Global: true, Get: rotate, Post: rotate},
			{Path: listPath + "/revoke", Role: role, Global: true, Get: revoke, Post: revoke},
		},
	}
}

// describePurpose says what the keys of a purpose do.
func describePurpose(purpose string) string {
	return map[clientside.RingID]string{
		clientside.AuthID:            "Signs the steps of logins in progress",
		clientside.TokenMAC:          "Signs session tokens",
		clientside.SessionSigning:    "Signs client-side sessions",
		clientside.SessionEncryption: "Encrypts client-side sessions",
		clientside.JourneySigning:    "Signs logins that are stored in the browser",
		clientside.JourneyEncryption: "Encrypts logins that are stored in the browser",
		clientside.CookieSigning:     "Signs persistent cookies",
		clientside.CookieEncryption:  "Encrypts persistent cookies",
		clientside.GrantEncryption:   "Encrypts OAuth codes, access tokens and refresh tokens",
		clientside.GrantSigning:      "Signs ID tokens and JWT access tokens",
	}[clientside.RingID(purpose)]
}

func list(r *ui.Request) error {
	rings, err := r.Client.Keys(r.Context())
	if err != nil {
		return err
	}
	for _, ring := range rings {
		slices.Reverse(ring.Generations)
	}
	return r.Render(ui.Page{Title: "Keys", Template: "keys", Data: rings, Commands: []string{ui.GlobalCommand("keys", "list")}})
}

func rotate(r *ui.Request) error {
	return confirmRotation(r, nil, ui.Dialog{
		Title: "Rotate the keys?", Intro: "This applies to all realms.", Form: ui.Form{Submit: "Rotate keys"},
		Effects: []string{
			"Nobody is signed out. Existing sessions, tokens and logins in progress stay valid, because the old keys are accepted until those expire.",
			"New sessions and tokens use the new keys at once.",
			"The new key for ID tokens is published for an hour before its first use, so that applications can fetch it. An application that has a fixed copy of the public key needs the new one by then.",
		},
		Commands: []string{ui.GlobalCommand("keys", "rotate")},
	})
}

func revoke(r *ui.Request) error {
	return confirmRotation(r, new(time.Duration(0)), ui.Dialog{
		Title: "Revoke the keys?", Intro: "Do this only if a key has leaked. It applies to all realms, and you cannot undo it.",
		Form: ui.Form{Submit: "Revoke keys", Destructive: true},
		Effects: []string{
			"New keys replace the old ones at once, and everything that the old keys signed or encrypted is rejected.",
			"If you revoke all keys, every user is signed out, logins in progress start again, and access and refresh tokens stop working.",
			"Applications may reject new ID tokens until they have fetched the new public key.",
		},
		Commands: []string{ui.GlobalCommand("keys", "rotate", "--keep", "0s")},
	})
}

// generationsField holds the keys' newest generations when the form was shown, so that it rotates them only once.
const generationsField = "generations"

// confirmRotation shows a confirmation, and then rotates the keys. keep is nil, or zero to revoke the old ones.
func confirmRotation(r *ui.Request, keep *time.Duration, dialog ui.Dialog) error {
	rings, err := r.Client.Keys(r.Context())
	if err != nil {
		return err
	}
	purpose := ui.Field{Type: ui.Select, Name: "purpose", Label: "Keys", Options: []ui.Option{{Label: "All keys"}}}
	var newest []string
	for _, ring := range rings {
		purpose.Options = append(purpose.Options, ui.Option{Value: ring.Purpose, Label: ring.Purpose + ": " + describePurpose(ring.Purpose)})
		newest = append(newest, fmt.Sprint(ring.Generations[len(ring.Generations)-1].Number))
	}
	generations := strings.Join(newest, " ")
	dialog.Form.Cancel = r.URL(listPath)
	dialog.Form.Fields = []ui.Field{purpose, {Type: ui.Hidden, Name: generationsField, Value: generations}}
	notice := ui.Notice{Text: "The keys were rotated."}
	if keep != nil {
		notice.Text = "The keys were replaced, and the old ones were revoked."
		dialog.Form.Fields = append(dialog.Form.Fields, ui.Acknowledgment("You may be signed out, and then have to sign in again."))
	}
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	if r.Field(generationsField) != generations {
		return r.Redirect(r.URL(listPath), ui.Notice{Warnings: []string{
			"This request rotated and revoked nothing, because the keys have changed since you opened the form. It may have been sent twice. Check the keys below.",
		}})
	}
	if err := r.CheckAcknowledgment(); keep != nil && err != nil {
		return r.RenderDialog(dialog, err)
	}
	if _, err := r.Client.RotateKeys(r.Context(), wire.KeyRotation{Purposes: r.Lines(purpose.Name), Keep: keep}); err != nil {
		return r.RenderDialog(dialog, err)
	}
	return r.Redirect(r.URL(listPath), notice)
}
