package record

import (
	"errors"

	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/internal/codec"
	"sojourn/internal/realm"
)

// The functions in this file each encode or decode the fields of one type. A field that is missing
// here does not reach the other member, which TestEveryMessageFieldRoundTrips detects.

// serializeRef encodes or decodes the reference to a login step, which is the content of an authId.
// The store, log index, client-side state and allowlist value are included only in messages of
// format Version3.
func serializeRef(c *codec.Codec, r *journey.Ref) {
	c.SerializeBytes(r.Journey[:])
	c.Serialize(&r.Step, (*string)(&r.Realm), &r.IndexType, &r.IndexValue, &r.Started, &r.Expires, (*[]byte)(&r.Trace))
	if c.Version == Version3 {
		store := byte(r.Store)
		if c.Serialize(&store, &r.Index, (*[]byte)(&r.State)); !c.IsEncoding() {
			r.Store = realm.JourneyStore(store)
		}
		c.SerializeBytes(r.Allowlist[:])
	}
}

func refNeedsVersion3(r *journey.Ref) bool {
	return r.Store != realm.InMemory || r.Index != 0 || r.State != nil || r.Allowlist != [16]byte{}
}

func serializeRequest(c *codec.Codec, req *node.Request) {
	c.Serialize(&req.Locales, &req.Parameters, (*map[string][]string)(&req.Headers), &req.ClientIP, &req.Session)
}

// serializeSession encodes or decodes a session, for a message between members.
func serializeSession(c *codec.Codec, s *session.Session) {
	c.SerializeBytes(s.ID[:])
	c.Serialize((*string)(&s.Principal.Realm), &s.Principal.Username, &s.Principal.UniversalID, &s.Policy.MaxSession, &s.Policy.MaxIdle, &s.Policy.TouchInterval, &s.Created, &s.LastAccess, &s.AuthLevel, &s.Trees)
	c.SerializeBytes(s.Journey[:])
	c.SerializeFlags(&s.Admin, &s.ClientSide) // older releases set only the first flag
	c.Serialize(&s.Properties)
}

// serializeDone encodes or decodes the final result of a login. Its Err field, which is meant for
// the log, keeps only its message.
func serializeDone(c *codec.Codec, d *journey.Done) {
	c.Serialize(&d.Success, &d.URL)
	serializeSession(c, &d.Session)
	failed := d.Err != nil
	if c.Serialize(&d.NoSession, &d.Details, &d.PropertyDetails, &d.Message, &d.Lockout, &failed); failed {
		var message string
		if d.Err != nil {
			message = truncateErrorText(d.Err.Error())
		}
		if c.Serialize(&message); !c.IsEncoding() {
			d.Err = errors.New(message)
		}
	}
	serializeCookies(c, &d.Cookies, &d.Because)
	if c.Version == Version3 {
		c.Serialize(&d.Transaction, &d.Quota)
	}
}

// serializeCookies encodes or decodes the cookies of a reply, together with a failure reason that
// travels as an extra cookie. It does nothing unless the message format is Version3, because the
// older format has no cookies.
func serializeCookies(c *codec.Codec, cookies *[]node.Cookie, reason *node.Reason) {
	if c.Version != Version3 {
		return
	}
	withReason := reason.AppendToCookies(*cookies)
	if codec.SerializeList(c, &withReason, node.SerializeCookie); !c.IsEncoding() {
		*reason, *cookies = node.ExtractReason(withReason)
	}
}

// serializeTransaction encodes or decodes the transaction that a login authorizes, for a message
// between members.
func serializeTransaction(c *codec.Codec, t *journey.Transaction) {
	data := any(t.Data)
	c.SerializeBytes(t.Key[:])
	c.Serialize(&t.User, &t.Known)
	c.SerializeBytes(t.Session[:])
	if c.Serialize(&data); !c.IsEncoding() {
		t.Data, _ = data.(map[string]any)
	}
}
