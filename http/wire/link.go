package wire

import "time"

// ParamRepeatStep is the query parameter of the authenticate endpoint that returns the step of the
// submitted authId again, instead of answering it. It works for the login of an emailed link or an invitation.
const ParamRepeatStep = "sojournRepeatStep"

// ParamDefaultJourney is the query parameter, with the value "true", that creates a realm together with the
// built-in journey Login.
const ParamDefaultJourney = "defaultJourney"

// InvitationRequest is the body of the invite action of the users endpoint. Every field is optional.
type InvitationRequest struct {
	// ValidForSeconds is how long the invitation is valid. Zero means seven days.
	ValidForSeconds int64 `json:"validForSeconds,omitempty"`
	// Goto is the URL to open after the user has accepted the invitation.
	Goto string `json:"goto,omitempty"`
	// Locale is the language of the email, instead of the user's or the realm's.
	Locale string `json:"locale,omitempty"`
	// ReturnLink returns the link to the caller instead of emailing it.
	ReturnLink bool `json:"returnLink,omitempty"`
	// RequireEmail refuses an invitation that cannot be emailed, instead of returning its link. It requires release 0.5.0.
	RequireEmail bool `json:"requireEmail,omitempty"`
	// KeepPending refuses the request with status 412 if the user has a pending invitation. It requires release 0.5.0.
	KeepPending bool `json:"keepPending,omitempty"`
}

// Invitation describes a user's pending invitation.
type Invitation struct {
	Expires time.Time `json:"expires"`
	// EmailedTo is the address to which the link was sent, or empty if the link was returned instead.
	EmailedTo string `json:"emailedTo,omitempty"`
	// Link is set only in the response to the invite action, and only if no email was sent. The link is
	// a bearer credential: it is enough to set up the account.
	Link string `json:"link,omitempty"`
	// EmailState is empty if the link was not emailed, or if release 0.4.0 emailed it. EmailError
	// describes the last failure to send the email.
	EmailState EmailState `json:"emailState,omitempty"`
	EmailError string     `json:"emailError,omitempty"`
}

// EmailState is the progress of an email.
type EmailState string

// The states of an email.
const (
	EmailQueued EmailState = "queued"
	EmailSent   EmailState = "sent" // the mail server has accepted it
	EmailFailed EmailState = "failed"
)
