package journey

import "crypto/sha256"

// StartNonce implements node.NonceSource. It derives the nonce from the login's random ID, which
// the signed authId carries. The login page can therefore fetch a passkey challenge for every
// visitor without a write. A login has only one outcome, so the challenge is still single-use.
func (e *executor) StartNonce() []byte {
	if e.state.MustStore || e.state.Step > 0 || e.state.HasStartNonce || e.env.JourneyID == (ID{}) {
		return nil
	}
	e.state.HasStartNonce = true
	nonce := sha256.Sum256(append([]byte("sojourn start nonce\x00"), e.env.JourneyID[:]...))
	return nonce[:]
}
