package daemon

import (
	"encoding/json"
	"testing"

	"sojourn/cts/clientside"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// The realm settings and the token codec accept the same combinations of signing and encryption.
func TestClientSideSettingsAgree(t *testing.T) {
	for _, signing := range []realm.Signing{realm.SigningNone, realm.HS256, realm.HS384, realm.HS512, realm.RS256, realm.ES256, realm.ES384, realm.ES512} {
		for _, encryption := range []realm.Encryption{realm.EncryptionNone, realm.Direct, realm.AESKeyWrap, realm.RSAEncryption} {
			l := settings.Layers{Process: realm.DefaultDeployment()}
			l.Global = map[string]json.RawMessage{
				realm.DocumentServerAdvanced: json.RawMessage(`{"org.forgerock.openam.session.stateless.signing.allownone":true}`),
				realm.DocumentSession: json.RawMessage(`{"stateless":{"statelessSigningType":"` + string(signing) +
					`","statelessEncryptionType":"` + string(encryption) + `"}}`),
			}
			_, settings := l.Settings()
			tokens := clientside.ValidateSettings(realm.ClientSide{Signing: signing, Encryption: encryption})
			if (settings == nil) != (tokens == nil) {
				t.Errorf("%s and %s: the settings return %v, but the token codec returns %v", signing, encryption, settings, tokens)
			}
		}
	}
}
