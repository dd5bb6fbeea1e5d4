// Package clientside protects the state that clients store on behalf of the server: sessions, login
// state and persistent cookies. Each token is a JSON Web Token (JWT) with the same JWS and JWE
// nesting as in PingAM. Creating a token, or reading an encrypted one, requires the keys.
//
//	encrypted and signed   JWS( JWE( claims ) )   the default
//	encrypted only         JWE( claims )          only for DIRECT and AES_KEYWRAP
//	signed only            JWS( claims )
//
// The claims are a JSON object that always starts with the same five fields in this order. iat is
// rounded down and exp is rounded up to whole seconds.
//
//	{"jti":"<22 of base64url>","sub":"…","iss":"<realm>","iat":1772359200,"exp":1772366400,…}
//
// # Key selection
//
// Each key belongs to one purpose, algorithm and generation, which its key ID (kid) names, as in
// "session.HS256.1". All valid JWT headers of each key are precomputed, and a token's encoded
// header is looked up among them. No header field is parsed to select a key or algorithm, which
// prevents algorithm confusion attacks. Different purposes never share a header.
//
// # Canonical encoding
//
// Tokens are not malleable. Base64url must have no unused bits set, signatures must be in canonical
// form, and ECDSA signatures must use the low-s form. A token in which any character has changed is
// invalid, even if the change would not alter its meaning.
//
// # Key rings and rotation
//
// A key ring lists the generations of a key. One generation is active and protects new tokens, and
// the others are accepted only for reading. Each ring is a document in the replicated store. A ring
// without a document has only generation 1.
//
// A key rotation has two steps, so that no member receives a token that it cannot read:
//
//	Announce   adds a new generation, which is accepted but not used; the write
//	           returns once every member that serves requests has the generation
//	Activate   makes the new generation active; earlier generations stay accepted
//	           until the tokens that they protect have expired
//
// A member that finds an announced generation writes the ring again, unchanged, before it
// continues. Only a completed write proves that the announcement has reached all members. Any
// member can therefore resume a rotation after a failure, and two concurrent rotations merge into
// one.
//
// Symmetric keys are derived from the cluster secret, the purpose and the generation, and are never
// stored. Each generation records which cluster secret it uses, because that secret can be changed.
// Private keys are generated once and stored encrypted.
//
// # Tokens issued by PingAM
//
// [AMReader] reads client-side sessions that PingAM issued, so that users stay logged in when a
// realm migrates to Sojourn.
//
// PingAM's tokens are accepted until a configured date, and only if they are signed and encrypted
// with exactly the configured algorithms and keys. A token whose header specifies another algorithm
// is rejected.
//
// A PingAM token is either a bare JWT, or has the form AQIC…*ext*JWT with the type JWT in ext.
// The reader uses the claims jti, sub, iss, exp, maxtime, stype, state and props. The default for a
// missing claim can only shorten a session. For example, a session without maxtime is treated as
// created long ago.
//
// The package does no I/O. The caller supplies keys, time and randomness.
package clientside
