package cluster

import "sojourn/http/console/ui"

// showBackup offers the download of a backup. It asks for a recent login first, because the API's refusal would be
// no page.
func showBackup(r *ui.Request) error {
	if err := r.Raw.RequireRecentLogin(); err != nil {
		return err
	}
	setup, err := r.Client.Setup(r.Context())
	if err != nil {
		return err
	}
	return r.Render(ui.Page{Title: "Backup", Template: "backup", Data: setup, Width: ui.Narrow, Commands: []string{ui.GlobalCommand("backup", "FILE")}})
}
