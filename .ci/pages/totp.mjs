import { createHmac } from 'node:crypto';

const lastSteps = {};

// totpCode returns the code that an authenticator app shows for a base32 secret. A code can be used only
// once, so a second call within the same time step returns the next code.
export const totpCode = (secret) => {
  const bits = [...secret].map((c) => 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'.indexOf(c).toString(2).padStart(5, '0')).join('');
  const key = Buffer.from(bits.match(/.{8}/g).map((byte) => parseInt(byte, 2)));
  lastSteps[secret] = Math.max(Math.floor(Date.now() / 30000), (lastSteps[secret] || 0) + 1);
  const counter = Buffer.alloc(8);
  counter.writeBigUInt64BE(BigInt(lastSteps[secret]));
  const sum = createHmac('sha1', key).update(counter).digest();
  return String((sum.readUInt32BE(sum[19] & 15) & 0x7fffffff) % 1e6).padStart(6, '0');
};
