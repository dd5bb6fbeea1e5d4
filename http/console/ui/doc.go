// Package ui is the toolkit that the screens of the admin console are built with. It authenticates
// and routes requests, and provides the layout, forms and other shared parts of pages.
//
//	Handler.Serve
//	  findRoute        selects the Route by path, method and query
//	  dispatch         refuses forms that another site has sent
//	  authenticate     loads the viewer's session and role, or asks the viewer to sign in (sign_in.go)
//	  selectRealm      reads the realm parameter and checks the Route's role in that realm
//	  parseForm        reads the body of a POST request, up to the Route's limit
//	  Route.Handle     calls the REST API through Request.Client, then renders or redirects
//	  renderError      shows an error that the Route has returned
//
// A Screen is a set of routes with their templates. A typical form has one function for GET and
// POST:
//
//	func addGroup(r *ui.Request) error {
//		dialog := ui.Dialog{Title: "Add a group", Form: ui.Form{
//			Fields: []ui.Field{{Name: "name", Label: "Name", Required: true}},
//			Submit: "Add group", Cancel: r.URL("/groups"),
//		}}
//		if !r.IsPost() {
//			return r.RenderDialog(dialog, nil)
//		}
//		if _, err := r.Client.CreateGroup(r.Context(), r.Realm.String(), r.Field("name"), fields); err != nil {
//			return r.RenderDialog(dialog, err)
//		}
//		return r.Redirect(r.URL("/groups"), ui.Notice{Text: "The group was added."})
//	}
//
// Forms survive three interruptions:
//
//   - A reload. A form redirects after it succeeds. If it must respond with a secret instead, set
//     Page.ShowsSecret, and the console refuses to repeat it (reload.go).
//   - Another administrator's change. A form that edits an object has its revision in a hidden field,
//     and calls Form.Merge. A confirmation has only the revision, so that any change refuses it.
//   - An expired session. The console holds the input of any form while the viewer signs in (unsent.go).
//
// A form that changes settings calls Form.SaveSettings, which asks for confirmation before a lockout.
//
// In a screen's template, dot is a View. The shared templates are in parts.html, and console.css
// describes the shared classes.
package ui
