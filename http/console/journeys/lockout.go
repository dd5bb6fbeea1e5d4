package journeys

import (
	"net/http"
	"strings"

	"sojourn/http/changelog"
	"sojourn/http/console/ui"
	"sojourn/http/manage/journeys"
)

// lockoutGuard presents the API's verdict on whether a change of a journey locks administrators out.
// Publishing, rolling back and deleting all use it.
type lockoutGuard struct {
	changelog.Lockout

	// UndoCommand undoes the change, even if no administrator can sign in.
	UndoCommand string
	// IsProven is true if a test has signed in with the changed journey.
	IsProven bool

	override string
}

// guardLockout returns the guard of a change of v's journey. override is the command that makes the change
// even if the console refuses it.
func (v *view) guardLockout(lockout changelog.Lockout, override string) lockoutGuard {
	subcommand, operands, flags := journeys.UndoArguments(v.Name, lockout)
	return lockoutGuard{Lockout: lockout, UndoCommand: v.request.CommandOn(subcommand, operands, flags...), override: override}
}

// Refusal returns why the console refuses the change and how to make it anyway, or "" if it does not.
func (g lockoutGuard) Refusal() string {
	if !g.Certain {
		return ""
	}
	return "This change would lock administrators out: " + strings.Join(g.Problems, "; ") + ". To make it anyway, use the command line: " + g.override
}

// needsConsent reports whether the viewer must acknowledge the risk.
func (g lockoutGuard) needsConsent() bool { return len(g.Journeys) > 0 && !g.IsProven }

func (g lockoutGuard) newConsentField() ui.Field {
	risk := "Administrators sign in with " + ui.List(g.Journeys) + "."
	if len(g.Problems) > 0 {
		risk += " After this change, " + strings.Join(g.Problems, "; ") + "."
	}
	return ui.Acknowledgment(risk + " Test a login in another browser before you sign out.")
}

// addTo adds the undo command and the acknowledgment to the confirmation of the change. It returns the error
// to show instead if the change is refused.
func (g lockoutGuard) addTo(dialog *ui.Dialog) error {
	if g.Certain {
		return &ui.Error{Status: http.StatusUnprocessableEntity, Title: "Administrators could not sign in", Message: g.Refusal()}
	}
	if g.needsConsent() {
		dialog.Effects = append(dialog.Effects, "If you cannot sign in afterward, undo the change with the cluster secret: "+g.UndoCommand)
		dialog.Form.Fields = append(dialog.Form.Fields, g.newConsentField())
	}
	return nil
}

// checkConsent returns an error for the form if it lacks a required acknowledgment.
func (g lockoutGuard) checkConsent(r *ui.Request) error {
	if !g.needsConsent() {
		return nil
	}
	return r.CheckAcknowledgment()
}
