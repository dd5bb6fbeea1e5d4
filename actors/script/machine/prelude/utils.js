// utils: texts and bytes, chance, keys. Bytes are numbers from -128 to 127.
const utils = (() => {
  const bytes = (what, ...args) => arrayOf('byte', ask(what, ...args));
  const encoded = (x) => ask('bytes', valueText(raw(there(x))).replace(/\.0$/, ''));
  const oneOf = (name, names) => {
    if (typeof name !== 'string' || !names.includes(name)) throw new InternalError(`Algorithm must be one of [${names.join(', ')}]`);
    return name;
  };
  // An algorithm is a name, or an object that has it with further choices.
  const choices = (algorithm) => (typeof algorithm === 'string' ? { name: algorithm } : raw(algorithm) || {});
  const hashes = ['SHA-256', 'SHA-384', 'SHA-1', 'SHA-512'];
  const hashIn = ({ hash = 'SHA-256' }) => {
    if (!hashes.includes(hash)) throw new InternalError(`Unsupported hashing algorithm: ${valueText(hash)}`);
    return hash;
  };

  const curves = { 'P-256': 256, 'P-384': 384, 'P-521': 521 };
  const secrets = { 'SHA-1': 64, 'SHA-256': 32, 'SHA-384': 48, 'SHA-512': 64 };
  const pair = (kind, bits) => {
    const { privateKey, publicKey } = ask('make key', kind, bits);
    return new JavaMap({ privateKey: arrayOf('byte', privateKey), publicKey: arrayOf('byte', publicKey) });
  };
  const made = {
    AES({ length = 256 }) {
      if (![128, 192, 256].includes(Number(length))) throw new InternalError('Wrong keysize: must be equal to 128, 192 or 256');
      return bytes('random', length / 8);
    },
    ECDSA({ namedCurve = 'P-256' }) {
      if (!Object.hasOwn(curves, namedCurve)) throw new InternalError(`Unsupported curve: ${valueText(namedCurve)}`);
      return pair('ECDSA', curves[namedCurve]);
    },
    RSA: ({ modulusLength = 2048 }) => pair('RSA', Number(modulusLength)),
    HMAC: (how) => bytes('random', secrets[hashIn(how)]),
  };
  // A key and data are lists of bytes, and no texts. What a key is derived from may be one.
  const listsFor = (...args) => args.map((x) => {
    if (!isArray(x)) throw wrongKind;
    return bytesOf(x);
  });
  class Subtle extends JavaObject {
    digest(algorithm, data) { return bytes('digest', oneOf(algorithm, hashes), ...listsFor(data)); }
    sign(algorithm, key, data) {
      const how = choices(algorithm);
      return bytes(oneOf(how.name, ['HMAC', 'ECDSA']) === 'HMAC' ? 'hmac' : 'sign by ECDSA', hashIn(how), ...listsFor(key, data));
    }
    verify(algorithm, key, data, signature) {
      const how = choices(algorithm);
      const all = listsFor(key, data, signature);
      if (oneOf(how.name, ['HMAC', 'ECDSA']) === 'HMAC') return String(ask('hmac', hashIn(how), all[0], all[1])) === String(all[2]);
      return ask('verify by ECDSA', hashIn(how), ...all);
    }
    encrypt(algorithm, key, data) { return bytes(`encrypt by ${oneOf(choices(algorithm).name, ['AES', 'RSA'])}`, ...listsFor(key, data)); }
    decrypt(algorithm, key, data) { return bytes(`decrypt by ${oneOf(choices(algorithm).name, ['AES', 'RSA'])}`, ...listsFor(key, data)); }
    generateKey(algorithm) {
      const how = choices(algorithm);
      return made[oneOf(how.name, Object.keys(made))](how);
    }
    deriveKey(algorithm, key, bits) {
      const how = choices(algorithm);
      oneOf(how.name, ['PBKDF2']);
      if (how.salt === undefined) throw new InternalError('Salt must be provided for PBKDF2.');
      if (how.iterations === undefined) throw new InternalError('Iterations must be provided for PBKDF2.');
      return bytes('derive key', hashIn(how), ...listsFor(typeof key === 'string' ? encoded(key) : key, how.salt), Number(how.iterations), Number(bits));
    }
  }
  class Crypto extends JavaObject {
    randomUUID() { return ask('uuid'); }
    getRandomValues(into) {
      if (!isArray(into)) throw wrongKind;
      if (into.length > 1 << 14) throw illegal(`${into.length} random values are too many: the maximum per call is ${1 << 14}`);
      const drawn = ask('random', 4 * into.length);
      for (let i = 0; i < into.length; i++) into[i] = drawn.slice(4 * i, 4 * i + 4).reduce((n, b) => n << 8 | b & 255, 0);
      return into;
    }
    checkBcrypt(hash, password) { return ask('bcrypt', valueText(hash), valueText(password)); }
  }
  class Types extends JavaObject {
    stringToBytes(value) { return arrayOf('byte', encoded(value)); }
    bytesToString(value) { return ask('text', bytesOf(value)); }
  }
  const base64 = (name, url) => {
    class Base64 extends JavaObject {
      encode(value) { return ask('base64', url, isArray(value) ? bytesOf(value) : encoded(value)); }
      btoa(value) { return this.encode(value); }
      // AM tells by an error what is no base64, and by null what is no base64url.
      decodeToBytes(value) {
        try {
          return bytes('unbase64 strictly', url, valueText(there(value)));
        } catch (e) {
          if (url) return null;
          throw e;
        }
      }
      decode(value) { const decoded = this.decodeToBytes(value); return decoded && ask('text', bytesOf(decoded)); }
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
