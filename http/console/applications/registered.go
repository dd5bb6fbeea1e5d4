package applications

import (
	"cmp"
	"slices"
	"strings"

	"sojourn/http/console/ui"
	"sojourn/http/manage/clients"
	"sojourn/http/wire"
)

// registeredView is the data of the list of applications that registered themselves.
type registeredView struct {
	Search string
	Total  int
	Rows   []wire.Registration
	Pager  ui.Pager
}

// showRegistered lists the self-registered applications, whose number the realm's settings limit.
func showRegistered(r *ui.Request) error {
	all, err := clients.ListRegistrations(r.Context(), r.Client, r.RealmPath())
	if err != nil {
		return err
	}
	view := registeredView{Search: strings.TrimSpace(r.Query("search"))}
	all = slices.DeleteFunc(all, func(reg wire.Registration) bool {
		text := strings.Join(append([]string{reg.ID, reg.Name, reg.FirstUser, reg.Source}, reg.RedirectURIs...), "\n")
		return !strings.Contains(strings.ToLower(text), strings.ToLower(view.Search))
	})
	view.Total = len(all)
	view.Rows = slices.DeleteFunc(all, func(reg wire.Registration) bool { return reg.ID <= r.Cursor() })
	next := ""
	if len(view.Rows) > pageSize {
		view.Rows, next = view.Rows[:pageSize], view.Rows[pageSize-1].ID
	}
	view.Pager = r.Pager(next)
	return r.Render(ui.Page{Title: "Self-registered applications", Template: "self-registered", Data: view, Commands: []string{r.Command("clients", "registration", "list")}})
}

// deleteRegistered asks for a confirmation, and then deletes a self-registered application.
func deleteRegistered(r *ui.Request) error {
	all, err := clients.ListRegistrations(r.Context(), r.Client, r.RealmPath())
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all, func(reg wire.Registration) bool { return reg.ID == r.Query("name") })
	switch {
	case i < 0 && r.IsPost():
		return r.Redirect(r.URL(registeredPath), alreadyDeleted())
	case i < 0:
		return errNotFound
	}
	reg, command := all[i], clientCommand(r, "remove", all[i].ID)
	use := "No user has signed in to it."
	if reg.FirstUser != "" {
		use = reg.FirstUser + " was the first user to sign in to it."
	}
	dialog := ui.Dialog{
		Title: "Delete “" + cmp.Or(reg.Name, reg.ID) + "”?", Intro: "It registered itself from " + reg.Source + ", and chose its own name.", Commands: []string{command},
		Effects: []string{"All tokens of the client " + reg.ID + " are revoked. " + use, "It can register again as long as the realm allows dynamic client registration."},
		Form:    ui.Form{Submit: "Delete application", Destructive: true, Cancel: r.URL(registeredPath)},
	}
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	if err := clients.RemoveRegistrations(r.Context(), r.Client, r.RealmPath(), all[i:i+1]); err != nil {
		return r.RenderDialog(dialog, err)
	}
	return r.Redirect(r.URL(registeredPath), ui.Notice{Text: "The application was deleted.", Command: command})
}
