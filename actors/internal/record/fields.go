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

func passRef(f *octets.Codec, r *journey.Ref) {
	f.SerializeBytes(r.Journey[:])
	f.Serialize(&r.Step, (*string)(&r.Realm), &r.IndexType, &r.IndexValue, &r.Started, &r.Expires, (*[]byte)(&r.Trace))
	if f.Version == Version3 {
		store := byte(r.Store)
		if f.Serialize(&store, &r.Index, (*[]byte)(&r.State)); !f.IsEncoding() {
			r.Store = realm.JourneyStore(store)
		}
		f.SerializeBytes(r.Allowlist[:])
	}
}

func refNeedsVersion3(r *journey.Ref) bool {
	return r.Store != realm.InMemory || r.Index != 0 || r.State != nil || r.Allowlist != [16]byte{}
}

func passRequest(f *octets.Codec, q *node.Request) {
	f.Serialize(&q.Locales, &q.Parameters, (*map[string][]string)(&q.Headers), &q.ClientIP, &q.Session)
}

func passSession(f *octets.Codec, x *session.Session) {
	f.SerializeBytes(x.ID[:])
	f.Serialize((*string)(&x.Principal.Realm), &x.Principal.Username, &x.Principal.UniversalID, &x.Policy.MaxSession, &x.Policy.MaxIdle, &x.Policy.TouchInterval, &x.Created, &x.LastAccess, &x.AuthLevel, &x.Trees)
	f.SerializeBytes(x.Journey[:])
	f.SerializeFlags(&x.Admin, &x.ClientSide) // 1 alone of members that know no others
	f.Serialize(&x.Properties)
}

// done is the end of a journey. Its Err, which is for the operator, keeps its
// text.
func passDone(f *octets.Codec, d *journey.Done) {
	f.Serialize(&d.Success, &d.URL)
	passSession(f, &d.Session)
	failed := d.Err != nil
	if f.Serialize(&d.NoSession, &d.Details, &d.PropertyDetails, &d.Message, &d.Lockout, &failed); failed {
		var why string
		if d.Err != nil {
			why = cut(d.Err.Error())
		}
		if f.Serialize(&why); !f.IsEncoding() {
			d.Err = errors.New(why)
		}
	}
	passCookies(f, &d.Cookies, &d.Because)
	if f.Version == Version3 {
		f.Serialize(&d.Transaction, &d.Quota)
	}
}

// cookies are part of a message of Version3 alone, and so is the reason that is among them.
func passCookies(f *octets.Codec, own *[]node.Cookie, because *node.Reason) {
	if f.Version != Version3 {
		return
	}
	all := because.AppendToCookies(*own)
	if octets.SerializeList(f, &all, node.SerializeCookie); !f.IsEncoding() {
		*because, *own = node.ExtractReason(all)
	}
}

func passTransaction(f *octets.Codec, t *journey.Transaction) {
	data := any(t.Data)
	f.SerializeBytes(t.Key[:])
	f.Serialize(&t.User, &t.Known)
	f.SerializeBytes(t.Session[:])
	if f.Serialize(&data); !f.IsEncoding() {
		t.Data, _ = data.(map[string]any)
	}
}
