package pemfile

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"regexp"
)

// bytesMax limits a file. A bundle of all public CAs is smaller than 1 MiB.
const bytesMax = 64 << 20

// boundary matches the first and the last line of a block, with the white space before them.
var boundary = regexp.MustCompile(`\s*(-----(BEGIN|END) )`)

// Read returns the text of a file, with each block at the start of a line. Package pem silently
// skips a block that is indented, follows a byte order mark, or was appended to a file without a
// final newline.
func Read(name string) ([]byte, error) {
	text, err := readLimited(name)
	switch {
	case err != nil:
		return nil, err
	case bytes.Contains(text, []byte("B\x00E\x00G\x00I\x00N")):
		return nil, fmt.Errorf("%s is in UTF-16: save it as UTF-8", name)
	case bytes.HasPrefix(text, []byte("LS0tLS1CRUdJTi")): // "-----BEGIN", as in a Kubernetes secret
		return nil, fmt.Errorf("%s is encoded once more: decode it with base64 -d", name)
	case bytes.Contains(text, []byte("BEGIN ENCRYPTED")),
		bytes.Contains(text, []byte("Proc-Type: 4,ENCRYPTED")):
		if !bytes.Contains(text, []byte("BEGIN CERTIFICATE")) {
			return nil, fmt.Errorf("%s has an encrypted key: decrypt it with openssl pkey", name)
		}
	}
	text = bytes.ReplaceAll(text, []byte("\ufeff"), nil)
	return boundary.ReplaceAll(text, []byte("\n$1")), nil
}

// readLimited reads a file of at most bytesMax. A pipe or a device shows its size only at its end.
func readLimited(name string) ([]byte, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if info, err := file.Stat(); err == nil && info.Size() > bytesMax {
		return nil, tooLargeError(name)
	}
	text, err := io.ReadAll(io.LimitReader(file, bytesMax+1))
	if len(text) > bytesMax {
		return nil, tooLargeError(name)
	}
	return text, err
}

func tooLargeError(name string) error {
	return fmt.Errorf("%s has more than %d MiB: name a PEM file with certificates or a key", name,
		bytesMax>>20)
}
