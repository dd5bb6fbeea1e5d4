package daemon

import (
	"errors"
	"strings"

	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/textfile"
	"sojourn/cts/clientside"
	"sojourn/cts/sessions"
	"sojourn/internal/realm"
)

// foreignTokens reads the tokens of an AM, if any are taken. suffix is what
// universal ids end with here.
func foreignTokens(m config.Migration, suffix string) (sessions.ForeignTokenReader, error) {
	until, err := m.End()
	if err != nil || until.IsZero() {
		return nil, err
	}
	c := clientside.AMConfig{
		Until: until, Signing: realm.Signing(m.Signing), Encryption: realm.Encryption(m.Encryption),
		Realms: map[realm.Name]realm.Name{}, Suffix: suffix,
	}
	if c.SigningKeys, err = readFiles(m.SigningKeys); err != nil {
		return nil, &misconfigured{"migration.signingKeys", err}
	}
	if c.EncryptionKeys, err = readFiles(m.EncryptionKeys); err != nil {
		return nil, &misconfigured{"migration.encryptionKeys", err}
	}
	for _, text := range m.Realms {
		theirs, ours, _ := strings.Cut(text, "=")
		from, err := realm.Parse(theirs)
		if err != nil {
			return nil, &misconfigured{"migration.realms", err}
		}
		if c.Realms[from], err = realm.Parse(ours); err != nil {
			return nil, &misconfigured{"migration.realms", err}
		}
	}
	r, err := clientside.NewAMReader(c)
	if wrong, ok := errors.AsType[*clientside.AMSettingError](err); ok {
		return nil, &misconfigured{"migration." + wrong.Setting, wrong.Err}
	}
	if err != nil {
		return nil, err
	}
	return r, nil
}

func readFiles(names []string) ([][]byte, error) {
	var all [][]byte
	for _, name := range names {
		text, err := textfile.ReadArmour(name)
		if err != nil {
			return nil, err
		}
		all = append(all, text)
	}
	return all, nil
}
