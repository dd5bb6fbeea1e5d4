package record

import (
	"errors"

	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/internal/octets"
	"sojourn/internal/realm"
)

// Each function below passes the fields of one type. A field that is missing here
// does not reach the other member; TestEveryFieldCrosses says which.

func passRef(f *octets.Form, r *journey.Ref) {
	f.PassBytes(r.Journey[:])
	f.Pass(&r.Step, (*string)(&r.Realm), &r.IndexType, &r.IndexValue, &r.Started, &r.Expires, (*[]byte)(&r.Trace))
	if f.Version == Version3 {
		store := byte(r.Store)
		if f.Pass(&store, &r.Index, (*[]byte)(&r.State)); !f.Writes() {
			r.Store = realm.JourneyStore(store)
		}
		f.PassBytes(r.Allowlist[:])
	}
}

func refNeedsVersion3(r *journey.Ref) bool {
	return r.Store != realm.InMemory || r.Index != 0 || r.State != nil || r.Allowlist != [16]byte{}
}

func passRequest(f *octets.Form, q *node.Request) {
	f.Pass(&q.Locales, &q.Parameters, (*map[string][]string)(&q.Headers), &q.ClientIP, &q.Session)
}

func passSession(f *octets.Form, x *session.Session) {
	f.PassBytes(x.ID[:])
	f.Pass((*string)(&x.Principal.Realm), &x.Principal.Username, &x.Principal.UniversalID, &x.Policy.MaxSession, &x.Policy.MaxIdle, &x.Policy.TouchInterval, &x.Created, &x.LastAccess, &x.AuthLevel, &x.Trees)
	f.PassBytes(x.Journey[:])
	f.PassFlags(&x.Admin, &x.ClientSide) // 1 alone of members that know no others
	f.Pass(&x.Properties)
}

// done is the end of a journey. Its Err, which is for the operator, keeps its
// text.
func passDone(f *octets.Form, d *journey.Done) {
	f.Pass(&d.Success, &d.URL)
	passSession(f, &d.Session)
	failed := d.Err != nil
	if f.Pass(&d.NoSession, &d.Details, &d.PropertyDetails, &d.Message, &d.Lockout, &failed); failed {
		var why string
		if d.Err != nil {
			why = cut(d.Err.Error())
		}
		if f.Pass(&why); !f.Writes() {
			d.Err = errors.New(why)
		}
	}
	passCookies(f, &d.Cookies, &d.Because)
	if f.Version == Version3 {
		f.Pass(&d.Transaction, &d.Quota)
	}
}

// cookies are part of a message of Version3 alone, and so is the reason that is among them.
func passCookies(f *octets.Form, own *[]node.Cookie, because *node.Reason) {
	if f.Version != Version3 {
		return
	}
	all := because.Among(*own)
	if octets.List(f, &all, node.PassCookie); !f.Writes() {
		*because, *own = node.Apart(all)
	}
}

func passTransaction(f *octets.Form, t *journey.Transaction) {
	data := any(t.Data)
	f.PassBytes(t.Key[:])
	f.Pass(&t.User, &t.Known)
	f.PassBytes(t.Session[:])
	if f.Pass(&data); !f.Writes() {
		t.Data, _ = data.(map[string]any)
	}
}
