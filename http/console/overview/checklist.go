package overview

import (
	"time"

	"sojourn/http/console/ui"
	"sojourn/http/wire"
)

// checklist is the view model of the steps that set up a new installation.
type checklist struct {
	Steps []setupStep
	Done  int
	// IsOpen is true while the installation is new. Later, the steps that an operator has chosen to
	// leave out should not dominate the overview.
	IsOpen bool
}

// setupStep is one row of the checklist.
type setupStep struct {
	Title, Help string
	IsDone      bool
	// Setting is the command line or configuration key that completes the step.
	Setting string
	// Action links to the page that completes the step. It has no text if the console cannot do so.
	Action ui.Link
}

// maxBackupAge is the age of the latest backup at which the checklist shows the backup step as not
// done.
const maxBackupAge = 31 * 24 * time.Hour

// newChecklist returns the checklist for setup, or nil if all steps are done.
func newChecklist(r *ui.Request, setup wire.Setup) *checklist {
	backup := setupStep{
		Title: "Make a backup", Help: "Store it apart from the cluster secret, and keep both: a backup can be restored only with that secret.",
		Setting: "sojourn backup FILE", Action: ui.Link{Text: "Download a backup", URL: r.Base() + "/json/global-config/sojourn/backup"},
	}
	if setup.LastBackup != nil {
		age := r.Now().Sub(*setup.LastBackup)
		backup.IsDone, backup.Help = age < maxBackupAge, "The latest backup was made "+ui.Ago(age)+"."
	}
	list := &checklist{IsOpen: !setup.Application || !setup.AdministratorMFA && setup.LastBackup == nil, Steps: []setupStep{
		{
			Title: "Set the public URL", IsDone: setup.PublicURL != "", Setting: "http.publicURL",
			Help:   "Tokens, passkeys and links in emails depend on it.",
			Action: ui.Link{Text: "Set the public URL", URL: r.URL("/public-url")},
		},
		{
			Title: "Set up email", IsDone: setup.Email, Setting: "mail.host",
			Help:   "Invitations and password resets need an SMTP server.",
			Action: ui.Link{Text: "Set up an SMTP server", URL: r.URL("/branding/emails/server")},
		},
		{
			Title: "Require MFA for administrators", IsDone: setup.AdministratorMFA, Setting: "sojourn mfa require --role administrator",
			Help:   "Administrators then set up a second factor the next time they sign in. Each sub-realm has a policy of its own.",
			Action: ui.Link{Text: "Open the MFA policy", URL: r.URL("/sign-in")},
		},
		{
			Title: "Add the first application", IsDone: setup.Application, Setting: "sojourn clients add ID --redirect URL",
			Help:   "Choose a preset, and paste the configuration into the application.",
			Action: ui.Link{Text: "Add an application", URL: r.URL("/applications/add")},
		},
		backup,
	}}
	for _, step := range list.Steps {
		if step.IsDone {
			list.Done++
		}
	}
	if list.Done == len(list.Steps) {
		return nil
	}
	return list
}
