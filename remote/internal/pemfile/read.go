package pemfile

import (
	"bytes"
	"fmt"
	"os"
	"regexp"
)

// boundary matches the first and the last line of a block, with the white space before them.
var boundary = regexp.MustCompile(`\s*(-----(BEGIN|END) )`)

// Read returns the text of a file, with each block at the start of a line. Package pem silently
// skips a block that is indented, or follows a byte order mark or a file without a final newline.
func Read(name string) ([]byte, error) {
	text, err := os.ReadFile(name)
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
