// Generates SSH key pairs for tests and screenshots.
import ssh2 from 'ssh2'

interface KeyPair {
  readonly private: string
  readonly public: string
}

/** Generates an ed25519 or ECDSA P-256 key pair in OpenSSH format. The passphrase applies only to ed25519 keys. */
export function keyPair(type: 'ed25519' | 'ecdsa' = 'ed25519', passphrase?: string): KeyPair {
  if (type === 'ecdsa') return ssh2.utils.generateKeyPairSync('ecdsa', { bits: 256 })
  if (passphrase === undefined) return ssh2.utils.generateKeyPairSync('ed25519')
  return ssh2.utils.generateKeyPairSync('ed25519', { passphrase, cipher: 'aes256-ctr', rounds: 4 })
}
