package providers

import (
	"fmt"
	"strconv"
	"strings"

	"sojourn/http/console/ui"
	"sojourn/http/manage/providers"
)

// maxNamedUsers limits the names of linked users on a confirmation page.
const maxNamedUsers = 5

func enable(r *ui.Request, p providers.Provider) error { return setEnabled(r, p, true) }

// setEnabled enables or disables an identity provider, unless a repeated request has already done so.
func setEnabled(r *ui.Request, p providers.Provider, enabled bool) error {
	if p.Disabled == enabled {
		if _, err := providers.Change(r.Context(), r.Client, r.RealmPath(), atSubmittedRevision(r, p), providers.Options{Enabled: &enabled}); err != nil {
			return err
		}
	}
	notice := ui.Notice{Text: "The identity provider is disabled.", Command: enabledCommand(r, p, enabled)}
	if enabled {
		notice.Text = "The identity provider is enabled."
	}
	return r.Redirect(providerURL(r, p.Name), notice)
}

func enabledCommand(r *ui.Request, p providers.Provider, enabled bool) string {
	return r.CommandOn("providers set", []string{p.Name}, "--enabled="+strconv.FormatBool(enabled))
}

func disable(r *ui.Request, p providers.Provider) (failure error) {
	if r.IsPost() {
		if failure = setEnabled(r, p, false); failure == nil {
			return nil
		}
	}
	return confirm(r, p, failure, ui.Dialog{
		Title: "Disable " + p.DisplayName() + "?", Form: ui.Form{Submit: "Disable"}, Commands: []string{enabledCommand(r, p, false)},
		Effects: []string{"Its settings and the links of users' accounts stay, so you can enable it again."},
	})
}

func remove(r *ui.Request, p providers.Provider) (failure error) {
	command := r.CommandOn("providers remove", []string{p.Name})
	if r.IsPost() {
		if failure = providers.Remove(r.Context(), r.Client, r.RealmPath(), atSubmittedRevision(r, p)); failure == nil {
			return r.Redirect(r.URL("/providers"), ui.Notice{Text: "The identity provider " + p.Name + " was deleted.", Command: command})
		}
	}
	return confirm(r, p, failure, ui.Dialog{
		Title: "Delete " + p.DisplayName() + "?", Form: ui.Form{Submit: "Delete"}, Commands: []string{command},
		Effects: []string{
			"Its settings and its client secret are deleted.",
			"Accounts stay linked to the name " + p.Name + ". If you add another identity provider with this name, it can sign in to those accounts.",
		},
	})
}

// confirm shows the confirmation dialog for an action that stops sign-ins through the identity provider
// p. The dialog describes the users and journeys that depend on p.
func confirm(r *ui.Request, p providers.Provider, failure error, dialog ui.Dialog) error {
	journeys, err := providers.FindJourneys(r.Context(), r.Client, r.RealmPath())
	if err != nil {
		return err
	}
	effects := []string{describeLinkedUsers(providers.FindLinkedUsers(r.Context(), r.Client, r.RealmPath(), p.Name))}
	if r.HomeRealm() == r.Realm {
		if linked, _ := providers.IsUserLinked(r.Context(), r.Client, r.RealmPath(), p.Name, r.Viewer.Principal.Username); linked { // the other text reports a failure
			effects = append(effects, "Your own account is linked to it. Make sure that you can sign in another way, or you will be locked out.")
		}
	}
	if len(journeys) > 0 {
		effects = append(effects, "These journeys can no longer offer it: "+ui.List(journeys)+".")
	}
	dialog.Intro, dialog.Effects = "Nobody will be able to sign in with it. Existing sessions stay valid.", append(effects, dialog.Effects...)
	dialog.Form.Fields, dialog.Form.Destructive, dialog.Form.Cancel = []ui.Field{revisionInput(p)}, true, providerURL(r, p.Name)
	if !r.CanConfigure() {
		dialog.Intro, dialog.Form.Submit = "This realm is managed from files, so you can change it only there.", ""
	}
	return r.RenderDialog(dialog, failure)
}

// describeLinkedUsers returns a text about the users who are linked to an identity provider. If the
// search for them failed with err, the text reports that, because an LDAP outage must not prevent
// disabling an identity provider.
func describeLinkedUsers(linked providers.LinkedUsers, err error) string {
	const consequence = "Users who have no other way to sign in lose access."
	scope := ""
	if linked.Partial {
		scope = fmt.Sprintf(" among the first %s users (the others were not searched)", ui.Number(providers.MaxExaminedUsers))
	}
	switch count := len(linked.Names); {
	case err != nil:
		return "The users could not be listed, so it is unknown whose accounts are linked to it. " + consequence
	case count == 0:
		return "No account is linked to it" + scope + "."
	case count > maxNamedUsers:
		return fmt.Sprintf("It is linked to %s%s, including %s. %s", ui.Count(count, "account"), scope, strings.Join(linked.Names[:maxNamedUsers], ", "), consequence)
	default:
		return fmt.Sprintf("It is linked to %s%s: %s. %s", ui.Count(count, "account"), scope, ui.List(linked.Names), consequence)
	}
}
