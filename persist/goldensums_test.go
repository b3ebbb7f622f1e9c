package persist

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// goldenSums has the first half of the SHA-256 of each golden file, and its name. Lines are added,
// and never changed or removed: users have files like these.
const goldenSums = `
2ef932222245483e83b8686b20fee665 internal/snapshot/testdata/version1.snap
23dce562951e241ff0a91f74247864a8 internal/snapshot/testdata/version2.snap
1908fe354eaba84c3802d4f12fac5865 testdata/065d517/cluster.zip
543c9ceca47118563872c77dc9117419 testdata/065d517/workshop.zip
79e27bf10df47bbb9dcd88e2a69d02c3 testdata/22dacac/value.zip
3675b87e656cda30bcf514d8fe715458 testdata/32080006/history.zip
fd0aecbf1e4006c3a40ec19bd926945e testdata/32080006/topics.zip
b9aaa04faf62d26eec4cab7271189191 testdata/3265f50/durable.zip
567ca6712c411144c0cb06caa90b76f1 testdata/3265f50/imported.zip
1363f98352caad56298f21e62ce96bf1 testdata/4a85fb6/ondisk.zip
05ac348742320881cd5f89fbf58e05c7 testdata/4b782e1/golden-v1.txt
6a8c1f39b47d71df4a61c7541fea7e0e testdata/4b782e1/golden-v1/0000000000000001.wal
88527242007d20627ff310a28141e051 testdata/4b782e1/golden-v1/0000000000000002.wal
19bb4ed75cf44178527eee2d299905fc testdata/4b782e1/golden-v1/0000000000000003.wal
b7af0a40ac9e576193c32dd44eba2c27 testdata/4b782e1/golden-v1/0000000000000004.wal
dd4e643cb027b4518d84ff52a36ce870
	testdata/4b782e1/golden-v1/snapshots/h-2-b2b2b2b2b2b2b2b2-10-0000000000001234.snap
dc7e09332d593190812d20b54573c2be testdata/4b782e1/groups.zip
a99836d6efcaf25e9ac1bc1ab148a3f4 testdata/4b782e1/stores.zip
d579d9026ec3d9792010dcf826a725ac testdata/4b782e1/version1.snap
f185eea2228ed323ea86e015a45394cc testdata/6821dd3/cursors.zip
0ee8ab8e4ad9e0d3a299ffa91a460a4f testdata/71bd5ad/remoting.zip
5b2d331d5a3c8d43857fc03f38153e39 testdata/8e8b314/grains.zip
ea6903ca0282e446ea855267d514866c testdata/8e8b314/workshop.zip
69e2dc50eedfdb82a5a3dc608c98c41b testdata/bbe0dff/kept.zip
7c095d5646b71daa50f6fa1a8468a02b testdata/bbe0dff/marked.zip
77bbd7ce52f53b29503ed4d1995c6f8e testdata/bfb7623/evicted.zip
0f8a39cb4b4311966f777b2ab96a7945 testdata/bfb7623/periodic.zip
98692edf5020b290b4c660a485dfc473 testdata/compressed.zip
d5a0e1536c6838e2ac2a728dcf93c3cc testdata/f1aad5a/cursors.zip
28604d8d4f9dd1a6afb8801aa2fb3361 testdata/golden-v1.txt
7e0415e99fa8f549baa65e6145a077a8 testdata/golden-v1/0000000000000001.wal
84f92683164f9a24bc0424a9aa6a236b testdata/golden-v1/0000000000000002.wal
42cfff6d8dbcedcc50262b6cdc5312ae testdata/golden-v1/0000000000000003.wal
3a8863ba435e4c6e8b107fb6cc222b22 testdata/golden-v1/0000000000000004.wal
a9e0ef91b2876d55021654ebf3bb4d91
	testdata/golden-v1/snapshots/h-2-b2b2b2b2b2b2b2b2-10-0000000000001234.snap
a3a63c2595eb0061cecaad27cec1115d testdata/golden-v2.txt
f30f05e4b77c3ec96d2ee9ed0f312249 testdata/golden-v2/0000000000000000.end
e06f34437ca9c2acb011509db3f6d8b0 testdata/golden-v2/0000000000000003.wal
0e1e20d0d66561fbf0faf2cdf70eea82 testdata/golden-v2/0000000000000005.wal
a9e0ef91b2876d55021654ebf3bb4d91
	testdata/golden-v2/snapshots/h-2-b2b2b2b2b2b2b2b2-10-0000000000001234.snap
48b106c191e0c79915a324c29f471d44
	testdata/history-v1/history/1112131415161718-0000000000000005-17979cfe362a0000-100000.hist
`

func TestGoldenFilesNeverChange(t *testing.T) {
	isPinned := map[string]bool{"testdata/README.md": true}
	for fields := strings.Fields(goldenSums); len(fields) > 0; fields = fields[2:] {
		want, name := fields[0], fields[1]
		isPinned[name] = true
		data, err := os.ReadFile(name)
		must(t, err)
		if got := fmt.Sprintf("%.16x", sha256.Sum256(data)); got != want {
			t.Errorf("%s: got checksum %s, want %s: restore the file", name, got, want)
		}
	}
	for _, dir := range []string{"testdata", "internal/snapshot/testdata"} {
		must(t, filepath.WalkDir(dir, func(name string, file fs.DirEntry, err error) error {
			switch {
			case err != nil:
			case file.Name() == "fuzz" || file.Name() == "rapid": // inputs of failed tests
				return fs.SkipDir
			case !file.IsDir() && !isPinned[filepath.ToSlash(name)]:
				t.Errorf("%s has no checksum in goldenSums", name)
			}
			return err
		}))
	}
}
