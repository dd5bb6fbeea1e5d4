package daemon

import (
	"errors"
	"strings"

	"sojourn/cmd/internal/config"
	"sojourn/cts/clientside"
	"sojourn/cts/sessions"
	"sojourn/internal/realm"
	"sojourn/internal/textfile"
)

// newAMTokenReader returns a reader for the client-side sessions that PingAM issued, or nil if no
// migration is configured. userSuffix is the base DN with which this cluster's universal IDs
// (PingAM's DN-style user identifiers) end.
func newAMTokenReader(m config.Migration, userSuffix string) (sessions.ForeignTokenReader, error) {
	until, err := m.Deadline()
	if err != nil || until.IsZero() {
		return nil, err
	}
	c := clientside.AMConfig{
		Until: until, Signing: realm.Signing(m.Signing), Encryption: realm.Encryption(m.Encryption),
		Realms: map[realm.Name]realm.Name{}, Suffix: userSuffix,
	}
	if c.SigningKeys, err = readKeyFiles(m.SigningKeys); err != nil {
		return nil, &settingError{"migration.signingKeys", err}
	}
	if c.EncryptionKeys, err = readKeyFiles(m.EncryptionKeys); err != nil {
		return nil, &settingError{"migration.encryptionKeys", err}
	}
	for _, mapping := range m.Realms {
		amRealm, localRealm, _ := strings.Cut(mapping, "=")
		from, err := realm.Parse(amRealm)
		if err != nil {
			return nil, &settingError{"migration.realms", err}
		}
		if c.Realms[from], err = realm.Parse(localRealm); err != nil {
			return nil, &settingError{"migration.realms", err}
		}
	}
	r, err := clientside.NewAMReader(c)
	if settingErr, ok := errors.AsType[*clientside.AMSettingError](err); ok {
		return nil, &settingError{"migration." + settingErr.Setting, settingErr.Err}
	}
	if err != nil {
		return nil, err
	}
	return r, nil
}

func readKeyFiles(names []string) ([][]byte, error) {
	var keys [][]byte
	for _, name := range names {
		key, err := textfile.ReadArmoredFile(name)
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	return keys, nil
}
