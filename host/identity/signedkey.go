package identity

import (
	"bytes"
	"crypto/sha256"
	"encoding/asn1"
	"fmt"

	"github.com/decred/dcrd/dcrec/secp256k1/v4"
	"github.com/decred/dcrd/dcrec/secp256k1/v4/ecdsa"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// signedKeyLabel precedes the certificate's key in what the account's key signs.
	signedKeyLabel = "libp2p-tls-handshake:"
	// publicKeyPrefix is what a protobuf message {type: Secp256k1, data: 33 bytes} begins
	// with; the point in its compressed form follows.
	publicKeyPrefix = "\x08\x02\x12\x21"
)

// signedKey is the content of the extension, in DER.
type signedKey struct {
	PublicKey []byte
	Signature []byte
}

// signedKeyID is the extension's object identifier, which belongs to libp2p.
func signedKeyID() asn1.ObjectIdentifier {
	return asn1.ObjectIdentifier{1, 3, 6, 1, 4, 1, 53594, 1, 1}
}

// signedKeyDigest is what gets signed for a certificate's key, a SubjectPublicKeyInfo.
func signedKeyDigest(info []byte) [sha256.Size]byte {
	return sha256.Sum256(append([]byte(signedKeyLabel), info...))
}

// signKey returns the extension that binds a certificate's key to this one.
func (k *Key) signKey(info []byte) ([]byte, error) {
	digest := signedKeyDigest(info)
	value, err := asn1.Marshal(signedKey{
		PublicKey: append([]byte(publicKeyPrefix), k.private.PubKey().SerializeCompressed()...),
		Signature: ecdsa.Sign(k.private, digest[:]).Serialize(),
	})
	if err != nil {
		return nil, fmt.Errorf("encode signed key: %w", err)
	}
	return value, nil
}

// verifySignedKey returns the address of the key that signed a certificate's key. It takes
// one encoding of each value only.
func verifySignedKey(extension, info []byte) (abi.Address, error) {
	var s signedKey
	if rest, err := asn1.Unmarshal(extension, &s); err != nil || len(rest) > 0 {
		return abi.Address{}, fmt.Errorf("%w: its extension is malformed", ErrCertificate)
	}
	if again, err := asn1.Marshal(s); err != nil || !bytes.Equal(again, extension) {
		return abi.Address{}, fmt.Errorf("%w: its extension is not canonical", ErrCertificate)
	}
	point, ok := bytes.CutPrefix(s.PublicKey, []byte(publicKeyPrefix))
	if !ok || len(point) != secp256k1.PubKeyBytesLenCompressed {
		return abi.Address{}, fmt.Errorf("%w: it is not bound to a secp256k1 key", ErrCertificate)
	}
	public, err := secp256k1.ParsePubKey(point)
	if err != nil {
		return abi.Address{}, fmt.Errorf("%w: it is bound to an invalid curve point", ErrCertificate)
	}
	signature, err := ecdsa.ParseDERSignature(s.Signature)
	if err != nil {
		return abi.Address{}, fmt.Errorf("%w: the account's signature is malformed", ErrCertificate)
	}
	// What the library writes has S in the lower half of the group order.
	if !bytes.Equal(signature.Serialize(), s.Signature) {
		return abi.Address{}, fmt.Errorf("%w: the account's signature is not canonical",
			ErrCertificate)
	}
	if digest := signedKeyDigest(info); !signature.Verify(digest[:], public) {
		return abi.Address{}, fmt.Errorf("%w: the account has not signed its key", ErrCertificate)
	}
	return addressOf(public), nil
}
