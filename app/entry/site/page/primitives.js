// Ed25519, X25519 and ChaCha20-Poly1305 for runtime/primitives.py.
import { chacha20poly1305 } from "@noble/ciphers/chacha.js";
import { ed25519, x25519 } from "@noble/curves/ed25519.js";
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";

const operations = {
  ed25519PublicKey: (secret) => ed25519.getPublicKey(secret),
  ed25519Sign: (secret, message) => ed25519.sign(message, secret),
  ed25519Verify: (key, message, signature) => Uint8Array.of(ed25519.verify(signature, message, key, { zip215: false })),
  x25519PublicKey: (secret) => x25519.getPublicKey(secret),
  x25519Exchange: (secret, key) => x25519.getSharedSecret(secret, key),
  encrypt: (key, nonce, plaintext, associated) => chacha20poly1305(key, nonce, associated).encrypt(plaintext),
  decrypt: (key, nonce, ciphertext, associated) => chacha20poly1305(key, nonce, associated).decrypt(ciphertext),
};

// Runs an operation on hexadecimal strings. Returns undefined if the library rejects the input.
export function callPrimitive(name, ...values) {
  const operation = operations[name];
  try {
    return bytesToHex(operation(...values.map((value) => hexToBytes(value))));
  } catch {
    return undefined;
  }
}
