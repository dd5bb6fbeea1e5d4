package attacker

import (
	"crypto/hmac"
	"crypto/sha1"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"time"

	"sojourn/internal/users/factor/phonetest"
	"sojourn/internal/users/passkey/passkeytest"
)

// party is the attacker or the owner, with everything that it holds.
//
// The owner stands for whoever has the right credentials: it knows the current password, reads every
// mailbox and holds every device, even after the attacker has replaced them.
type party struct {
	name string
	// address is the client's IP address.
	address   string
	password  string
	mailboxes []string
	devices   []*device
	codeLists []*codeList
	// subjects lists its accounts at the identity provider.
	subjects          []string
	sessions, cookies []*credential
	grants            []*grant
	// waiting lists the logins that it has left at a step.
	waiting []*login
}

// device is an authenticator app, a passkey or a phone.
type device struct {
	method methods
	// id is the UUID with which the victim's account has stored the device, or empty.
	id string
	// codes holds the recovery codes that are valid while the device is enrolled.
	codes *codeList

	secret  []byte
	passkey *passkeytest.Authenticator
	phone   phonetest.Phone
}

// codeList holds the recovery codes that were shown together and that nobody has entered yet.
type codeList struct{ unused []string }

// computeCode returns the current TOTP code of an app (RFC 6238).
func (d *device) computeCode() string {
	mac := hmac.New(sha1.New, d.secret)
	mac.Write(binary.BigEndian.AppendUint64(nil, uint64(time.Now().Unix()/30)))
	sum := mac.Sum(nil)
	return fmt.Sprintf("%06d", binary.BigEndian.Uint32(sum[sum[len(sum)-1]&0xf:])&0x7fffffff%1_000_000)
}

// createApp returns an authenticator app that no journey has enrolled, and the text that stores it.
func (s *sequence) createApp() (d *device, stored string) {
	d = &device{method: app, secret: []byte(s.generateName("secret-of-an-app"))}
	return d, string(encodeJSON(object{"uuid": s.generateName("app"), "sharedSecret": hex.EncodeToString(d.secret)}))
}

// chooseDevice returns a device of a kind that a party holds, if possible an enrolled one, or nil.
func (s *sequence) chooseDevice(p *party, method methods) (chosen *device) {
	for _, d := range p.devices {
		if d.method == method && (chosen == nil || s.isEnrolled(d) || !s.isEnrolled(chosen)) {
			chosen = d
		}
	}
	return chosen
}

// chooseCodeList returns recovery codes that a party holds, if possible valid ones, or nil.
func (s *sequence) chooseCodeList(p *party) (chosen *codeList) {
	for _, list := range p.codeLists {
		if len(list.unused) > 0 && (!s.areCodesValid(chosen) || s.areCodesValid(list)) {
			chosen = list
		}
	}
	return chosen
}

// areCodesValid reports whether a list belongs to an enrolled device. list may be nil.
func (s *sequence) areCodesValid(list *codeList) bool {
	for _, d := range s.owner.devices {
		if list != nil && d.codes == list && s.isEnrolled(d) {
			return true
		}
	}
	return false
}

// giveDevice gives a device to a party. The owner always gets it too.
func (s *sequence) giveDevice(p *party, d *device) {
	if p.devices = append(p.devices, d); p != s.owner {
		s.owner.devices = append(s.owner.devices, d)
	}
}

// giveCodes gives recovery codes to a party. The owner always gets them too.
func (s *sequence) giveCodes(p *party, list *codeList) {
	if p.codeLists = append(p.codeLists, list); p != s.owner {
		s.owner.codeLists = append(s.owner.codeLists, list)
	}
}

// createMailbox returns a new email address whose emails a party can read.
func (s *sequence) createMailbox(p *party) string {
	address := s.generateEmailAddress()
	p.mailboxes = append(p.mailboxes, address)
	return address
}

// createSubject creates an account at the identity provider for a party. The owner always holds it too.
func (s *sequence) createSubject(p *party) string {
	subject := s.generateName("subject")
	if p.subjects = append(p.subjects, subject); p != s.owner {
		s.owner.subjects = append(s.owner.subjects, subject)
	}
	return subject
}
