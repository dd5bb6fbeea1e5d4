// The utils binding: Base64, string and byte conversion, random values and cryptography. Bytes are signed,
// from -128 to 127.
const utils = (() => {
  const bytes = (what, ...args) => arrayOf('byte', callHost(what, ...args));
  const toUTF8 = (x) => callHost('bytes', stringValueOf(toPlain(requireNonNull(x))).replace(/\.0$/, ''));
  const requireAlgorithm = (name, names) => {
    if (typeof name !== 'string' || !names.includes(name)) throw new InternalError(`Algorithm must be one of [${names.join(', ')}]`);
    return name;
  };
  // An algorithm is either a name or an object with a name and parameters.
  const toAlgorithmParams = (algorithm) => (typeof algorithm === 'string' ? { name: algorithm } : toPlain(algorithm) || {});
  const hashes = ['SHA-256', 'SHA-384', 'SHA-1', 'SHA-512'];
  const requireHash = ({ hash = 'SHA-256' }) => {
    if (!hashes.includes(hash)) throw new InternalError(`Unsupported hashing algorithm: ${stringValueOf(hash)}`);
    return hash;
  };

  const curves = { 'P-256': 256, 'P-384': 384, 'P-521': 521 };
  const hmacKeyLengths = { 'SHA-1': 64, 'SHA-256': 32, 'SHA-384': 48, 'SHA-512': 64 };
  const generateKeyPair = (kind, bits) => {
    const { privateKey, publicKey } = callHost('make key', kind, bits);
    return new JavaMap({ privateKey: arrayOf('byte', privateKey), publicKey: arrayOf('byte', publicKey) });
  };
  const keyGenerators = {
    AES({ length = 256 }) {
      if (![128, 192, 256].includes(Number(length))) throw new InternalError('Wrong keysize: must be equal to 128, 192 or 256');
      return bytes('random', length / 8);
    },
    ECDSA({ namedCurve = 'P-256' }) {
      if (!Object.hasOwn(curves, namedCurve)) throw new InternalError(`Unsupported curve: ${stringValueOf(namedCurve)}`);
      return generateKeyPair('ECDSA', curves[namedCurve]);
    },
    RSA: ({ modulusLength = 2048 }) => generateKeyPair('RSA', Number(modulusLength)),
    HMAC: (options) => bytes('random', hmacKeyLengths[requireHash(options)]),
  };
  // Keys and data must be byte arrays, not strings. Only deriveKey also accepts a string.
  const requireByteArrays = (...args) => args.map((x) => {
    if (!isArray(x)) throw argumentTypeMismatch;
    return bytesOf(x);
  });
  class Subtle extends JavaObject {
    digest(algorithm, data) { return bytes('digest', requireAlgorithm(algorithm, hashes), ...requireByteArrays(data)); }
    sign(algorithm, key, data) {
      const options = toAlgorithmParams(algorithm);
      return bytes(requireAlgorithm(options.name, ['HMAC', 'ECDSA']) === 'HMAC' ? 'hmac' : 'sign by ECDSA', requireHash(options), ...requireByteArrays(key, data));
    }
    verify(algorithm, key, data, signature) {
      const options = toAlgorithmParams(algorithm);
      const all = requireByteArrays(key, data, signature);
      if (requireAlgorithm(options.name, ['HMAC', 'ECDSA']) === 'HMAC') return String(callHost('hmac', requireHash(options), all[0], all[1])) === String(all[2]);
      return callHost('verify by ECDSA', requireHash(options), ...all);
    }
    encrypt(algorithm, key, data) { return bytes(`encrypt by ${requireAlgorithm(toAlgorithmParams(algorithm).name, ['AES', 'RSA'])}`, ...requireByteArrays(key, data)); }
    decrypt(algorithm, key, data) { return bytes(`decrypt by ${requireAlgorithm(toAlgorithmParams(algorithm).name, ['AES', 'RSA'])}`, ...requireByteArrays(key, data)); }
    generateKey(algorithm) {
      const options = toAlgorithmParams(algorithm);
      return keyGenerators[requireAlgorithm(options.name, Object.keys(keyGenerators))](options);
    }
    deriveKey(algorithm, key, bits) {
      const options = toAlgorithmParams(algorithm);
      requireAlgorithm(options.name, ['PBKDF2']);
      if (options.salt === undefined) throw new InternalError('Salt must be provided for PBKDF2.');
      if (options.iterations === undefined) throw new InternalError('Iterations must be provided for PBKDF2.');
      return bytes('derive key', requireHash(options), ...requireByteArrays(typeof key === 'string' ? toUTF8(key) : key, options.salt), Number(options.iterations), Number(bits));
    }
  }
  class Crypto extends JavaObject {
    randomUUID() { return callHost('uuid'); }
    getRandomValues(into) {
      if (!isArray(into)) throw argumentTypeMismatch;
      if (into.length > 1 << 14) throw illegalArgument(`${into.length} random values are too many: the maximum per call is ${1 << 14}`);
      const drawn = callHost('random', 4 * into.length);
      for (let i = 0; i < into.length; i++) into[i] = drawn.slice(4 * i, 4 * i + 4).reduce((n, b) => n << 8 | b & 255, 0);
      return into;
    }
    checkBcrypt(hash, password) { return callHost('bcrypt', stringValueOf(hash), stringValueOf(password)); }
  }
  class Types extends JavaObject {
    stringToBytes(value) { return arrayOf('byte', toUTF8(value)); }
    bytesToString(value) { return callHost('text', bytesOf(value)); }
  }
  const base64 = (name, url) => {
    class Base64 extends JavaObject {
      encode(value) { return callHost('base64', url, isArray(value) ? bytesOf(value) : toUTF8(value)); }
      btoa(value) { return this.encode(value); }
      // As in AM, invalid base64 throws an error, but invalid base64url returns null.
      decodeToBytes(value) {
        try {
          return bytes('unbase64 strictly', url, stringValueOf(requireNonNull(value)));
        } catch (e) {
          if (url) return null;
          throw e;
        }
      }
      decode(value) { const decoded = this.decodeToBytes(value); return decoded && callHost('text', bytesOf(decoded)); }
      atob(value) { return this.decode(value); }
    }
    return new (javaClass(`org.forgerock.openam.scripting.bindings.${name}`, Base64))();
  };
  const crypto = new (javaClass('org.forgerock.openam.scripting.bindings.crypto.ScriptCryptoService', Crypto))();
  crypto.subtle = new (javaClass('org.forgerock.openam.scripting.bindings.crypto.ScriptSubtleCryptoService', Subtle))();
  return {
    crypto, types: new (javaClass('org.forgerock.openam.scripting.bindings.ScriptTypeService', Types))(),
    base64: base64('ScriptBase64Service', false), base64url: base64('ScriptBase64UrlService', true),
  };
})();
