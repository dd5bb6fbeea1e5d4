package record

import (
	"time"
)

const renewalVersion = 1

// Renewal is the body of a token.Renewal, whose ID is the Keep of a UserCutoff. It records that only this
// client-side session has moved its user's cutoff from Previous to Cutoff. Unless Previous had revoked
// it, the session may therefore get a new token, dated at Cutoff.
type Renewal struct{ Previous, Cutoff time.Time }

func (r *Renewal) serialize(c *recordCodec) {
	c.serializeTime(&r.Previous)
	c.serializeTime(&r.Cutoff)
}

// Encode returns the stored form of r.
func (r *Renewal) Encode() []byte {
	c := newRecordEncoder(renewalVersion, 17)
	r.serialize(&c)
	return c.Bytes()
}

// DecodeRenewal decodes the body of a token.Renewal.
func DecodeRenewal(body []byte) (r Renewal, err error) {
	c, err := newRecordDecoder("a session renewal", renewalVersion, body)
	if err != nil {
		return r, err
	}
	r.serialize(&c)
	return r, c.Finish()
}
