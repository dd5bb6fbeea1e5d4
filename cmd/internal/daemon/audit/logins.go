package audit

import (
	"strconv"

	"sojourn/actors"
	"sojourn/actors/journey"
	"sojourn/internal/realm"
)

const (
	authentication = "Authentication"
	started        = "AM-TREE-LOGIN-STARTED"
)

// Begun tells of a journey that somebody begins.
func (t *Trail) Begun(id journey.ID, r *journey.StartRequest) {
	e := loginOf(id, r.Realm, r.Request.TransactionID())
	e.Name, e.Entries = started, []Entry{{Info{Tree: r.Tree, Level: "0", Address: r.Request.ClientIP}}}
	t.tell(e)
}

func loginOf(id journey.ID, in realm.Name, transaction string) Event {
	return Event{
		Transaction: transaction, Tracking: []string{id.AuditID()},
		Component: authentication, Realm: string(in), Topic: Authentication,
	}
}

// Moved tells of a journey's step: of each node that it has left, and of the journey's end.
// Where somebody has come back to a suspended journey, AM says that it has started again.
func (t *Trail) Moved(r actors.Report) {
	if !t.Wanted() {
		return
	}
	e, level := loginOf(r.Journey, r.Realm, r.Request.TransactionID()), strconv.Itoa(r.AuthLevel)
	whole := Info{Tree: r.Tree, Level: level, Address: r.Request.ClientIP}
	if r.Resumed {
		e.Name, e.Result, e.Entries = started, "continue", []Entry{{whole}}
		t.tell(e)
	}
	e.Name, e.Result = "AM-NODE-LOGIN-COMPLETED", ""
	for _, v := range r.Visits {
		info := Info{
			Tree: v.Tree, DisplayName: v.Name, NodeType: v.Type, Node: string(v.Node), Outcome: string(v.Outcome), Level: level,
		}
		if v.Found != "" {
			info.Extra = &Extra{Cause: v.Found}
		}
		e.Entries = []Entry{{info}}
		t.tell(e)
	}
	if r.Done == nil {
		return
	}
	e.Name, e.Result = "AM-TREE-LOGIN-COMPLETED", successful
	if r.User != "" {
		e.Principal = []string{r.User}
	}
	if r.Done.Success {
		e.User = r.Done.Session.Principal.UniversalID
	} else {
		e.Result, whole.Extra = failed, &Extra{Reason: r.Done.Message, Cause: r.FailureText}
	}
	e.Entries = []Entry{{whole}}
	t.tell(e)
}
