package audit

import (
	"strconv"

	"sojourn/actors"
	"sojourn/actors/journey"
	"sojourn/internal/realm"
)

const (
	componentAuthentication = "Authentication"
	eventLoginStarted       = "AM-TREE-LOGIN-STARTED"
)

// LogLoginStart logs an AM-TREE-LOGIN-STARTED audit event for a new login.
func (t *Trail) LogLoginStart(id journey.ID, r *journey.StartRequest) {
	e := newLoginEvent(id, r.Realm, r.Request.TransactionID())
	e.Name, e.Entries = eventLoginStarted, []Entry{{EntryInfo{Tree: r.Tree, Level: "0", Address: r.Request.ClientIP}}}
	t.emit(e)
}

// newLoginEvent returns an audit event of the authentication topic, with the fields that identify a
// login. The caller sets the event name.
func newLoginEvent(id journey.ID, realmName realm.Name, transactionID string) Event {
	return Event{
		TransactionID: transactionID, TrackingIDs: []string{id.AuditID()},
		Component: componentAuthentication, Realm: string(realmName), Topic: Authentication,
	}
}

// LogStep logs the audit events of one login step: one for each completed node, and one more if the
// login has ended. Like PingAM, it logs the resumption of a suspended login as another start.
func (t *Trail) LogStep(r actors.Report) {
	if !t.Enabled() {
		return
	}
	e, level := newLoginEvent(r.Journey, r.Realm, r.Request.TransactionID()), strconv.Itoa(r.AuthLevel)
	treeInfo := EntryInfo{Tree: r.Tree, Level: level, Address: r.Request.ClientIP}
	if r.Resumed {
		e.Name, e.Result, e.Entries = eventLoginStarted, "continue", []Entry{{treeInfo}}
		t.emit(e)
	}
	e.Name, e.Result = "AM-NODE-LOGIN-COMPLETED", ""
	for _, v := range r.Visits {
		info := EntryInfo{
			Tree: v.Tree, DisplayName: v.Name, NodeType: v.Type, Node: string(v.Node), Outcome: string(v.Outcome), Level: level,
		}
		if v.Found != "" {
			info.Extra = &FailureDetail{Cause: v.Found}
		}
		e.Entries = []Entry{{info}}
		t.emit(e)
	}
	if r.Done == nil {
		return
	}
	e.Name, e.Result = "AM-TREE-LOGIN-COMPLETED", resultSuccessful
	if r.User != "" {
		e.Principal = []string{r.User}
	}
	if r.Done.Success {
		e.User = r.Done.Session.Principal.UniversalID
	} else {
		e.Result, treeInfo.Extra = resultFailed, &FailureDetail{Reason: r.Done.Message, Cause: r.FailureText}
	}
	e.Entries = []Entry{{treeInfo}}
	t.emit(e)
}
