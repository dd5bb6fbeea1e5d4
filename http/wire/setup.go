package wire

import "time"

// Setup reports which steps of setting up a new installation are done.
type Setup struct {
	// PublicURL is the origin in http.publicURL of the member that served the request, or empty.
	PublicURL string `json:"publicURL"`
	// Email is true if that member has an SMTP server to send email with.
	Email bool `json:"email"`
	// AdministratorMFA is true if the MFA policy of the top-level realm covers its administrators.
	AdministratorMFA bool `json:"administratorMFA"`
	// Application is true if any realm has an OAuth client.
	Application bool `json:"application"`
	// LastBackup is when a backup was last downloaded from any member, or nil if there is no record
	// of one.
	LastBackup *time.Time `json:"lastBackup"`
}
