package pemfile

import (
	"bytes"
	"fmt"
	"os"
)

// Read returns the text of a file, with each block at the start of a line. Package pem silently
// skips a block after a byte order mark, or after a joined file without a final newline.
func Read(name string) ([]byte, error) {
	text, err := os.ReadFile(name)
	switch {
	case err != nil:
		return nil, err
	case bytes.Contains(text, []byte("B\x00E\x00G\x00I\x00N")):
		return nil, fmt.Errorf("%s is in UTF-16: save it as UTF-8", name)
	case bytes.Contains(text, []byte("BEGIN ENCRYPTED")),
		bytes.Contains(text, []byte("Proc-Type: 4,ENCRYPTED")):
		if !bytes.Contains(text, []byte("BEGIN CERTIFICATE")) {
			return nil, fmt.Errorf("%s has an encrypted key: decrypt it with openssl pkey", name)
		}
	}
	text = bytes.ReplaceAll(text, []byte("\ufeff"), nil)
	return bytes.ReplaceAll(text, []byte("-----BEGIN "), []byte("\n-----BEGIN ")), nil
}
