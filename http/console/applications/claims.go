package applications

import (
	"bytes"
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/manage/clients"
	"sojourn/internal/realm"
)

// claimsView is the data of the tab that maps attributes to claims and previews the result.
type claimsView struct {
	applicationView

	Mappings []claimRow
	Form     ui.Form
	// User is the name of the user in the preview. Problem says why Parts is empty or does not apply.
	User, Problem string
	Parts         []previewPart
}

// claimRow is one mapped claim.
type claimRow struct {
	realm.ClaimMapping

	// IsEditable is true if users can change the source in their own profile.
	IsEditable bool
}

// previewPart is a token or a response, with its claims as indented JSON.
type previewPart struct{ Title, Claims string }

// editClaims shows an application's mapped claims with a preview, and adds or removes one.
func editClaims(r *ui.Request) error {
	app, err := loadApplication(r, claimsPath)
	if err != nil {
		return err
	}
	view := claimsView{applicationView: app, Form: newClaimForm(), User: cmp.Or(strings.TrimSpace(r.Query("for")), defaultPreviewUser(r))}
	mappings, _ := realm.ParseClaimMappings(app.Client.Claims) // they have just been formatted
	status := http.StatusOK
	if r.IsPost() {
		notice, err := changeClaims(r, app.Client, mappings)
		if err == nil {
			return r.Redirect(r.URL(claimsPath, "name", app.Client.ID, "for", r.Query("for")), notice)
		}
		status = view.Form.Reject(r, err)
	}
	settings, err := r.Raw.RealmSettings(r.Realm)
	if err != nil {
		return err
	}
	for _, m := range mappings {
		isEditable := slices.ContainsFunc(settings.Account.EditableAttributes, func(name string) bool { return strings.EqualFold(name, m.Source) })
		view.Mappings = append(view.Mappings, claimRow{ClaimMapping: m, IsEditable: isEditable})
	}
	view.loadPreview(r)
	command := r.CommandOn("clients preview", []string{app.Client.ID, cmp.Or(view.User, "USER")})
	return r.Render(ui.Page{Title: app.Row.Name, Template: "application-claims", Data: view, Status: status, Commands: []string{command}})
}

// defaultPreviewUser returns the viewer's name if the viewer belongs to the selected realm.
func defaultPreviewUser(r *ui.Request) string {
	if r.HomeRealm() != r.Realm {
		return ""
	}
	return r.Viewer.Principal.Username
}

func newClaimForm() ui.Form {
	sources := []ui.Option{
		{Value: realm.SourceUsername, Label: "User name"},
		{Value: realm.SourceID, Label: "User ID"},
		{Value: realm.SourceGroups, Label: "Groups"},
		{Value: "mail", Label: "Verified email address"},
		{Value: "cn", Label: "Full name"},
		{Value: "givenName", Label: "First name"},
		{Value: "sn", Label: "Last name"},
		{Value: "telephoneNumber", Label: "Phone number"},
	}
	return ui.Form{Submit: "Add claim", Fields: []ui.Field{
		{Name: "claim", Label: "Claim", Required: true, Code: true, Placeholder: "department", Help: "The name that the application reads. It replaces a claim of the same name."},
		{Name: "source", Label: "Attribute", Required: true, Code: true, Options: sources, Help: "Any attribute of the user's profile, or username, id or groups."},
		{Type: ui.Checkbox, Name: "list", Label: "Send all values as a list", Help: "Otherwise the claim has the first value. Groups are always a list."},
	}}
}

// changeClaims removes the claim in the field "remove", or else adds the one that the form describes.
func changeClaims(r *ui.Request, app clients.Client, current []realm.ClaimMapping) (ui.Notice, error) {
	if r.FromFiles() {
		return ui.Notice{}, errFromFiles
	}
	name := cmp.Or(r.Field("remove"), r.Field("claim"))
	mappings := slices.DeleteFunc(slices.Clone(current), func(m realm.ClaimMapping) bool { return m.Claim == name })
	notice := ui.Notice{Text: "The claim " + name + " was removed."}
	if r.Field("remove") == "" {
		mappings = append(mappings, realm.ClaimMapping{Claim: name, Source: r.Field("source"), IsList: r.Checked("list")})
		notice.Text = "The claim " + name + " was added. New tokens contain it."
	}
	options := clients.Options{Claims: realm.FormatClaimMappings(mappings)}
	notice.Command = clientCommand(r, "set", app.ID, options.Flags("")...)
	_, err := clients.ChangeRevision(r.Context(), r.Client, r.RealmPath(), app.ID, app.Revision, options)
	return notice, explain(err)
}

// loadPreview sets Parts and Problem for v.User.
func (v *claimsView) loadPreview(r *ui.Request) {
	if v.User == "" {
		return
	}
	preview, err := r.Client.PreviewClaims(r.Context(), r.RealmPath(), v.User, v.Client.ID, "")
	switch {
	case client.IsStatus(err, http.StatusNotFound):
		v.Problem = "There is no user named “" + v.User + "”."
	case err != nil:
		v.Problem = "There is no preview. " + r.Explain(err).Message
	case !preview.Allowed:
		v.Problem = "This user cannot open the application, so it gets none of these claims."
	case preview.IDToken == nil && preview.AccessToken == nil:
		v.Problem = "The application gets no claims, because it lacks the scope openid and its access tokens are opaque."
	}
	for _, part := range []previewPart{
		{Title: "ID token", Claims: string(preview.IDToken)}, {Title: "Userinfo response", Claims: string(preview.UserInfo)}, {Title: "Access token", Claims: string(preview.AccessToken)},
	} {
		var indented bytes.Buffer
		if json.Indent(&indented, []byte(part.Claims), "", "  ") == nil {
			part.Claims = indented.String()
			v.Parts = append(v.Parts, part)
		}
	}
}
