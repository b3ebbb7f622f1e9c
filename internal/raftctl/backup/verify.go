package backup

import (
	"errors"
	"fmt"
	"os"

	"example.com/raftactor/internal/platform/compress"
	"example.com/raftactor/internal/raftctl/offline"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/persist"
)

// Verify is the command "verify".
type Verify struct {
	File string `arg:"" help:"Backup, also in gzip, a directory of them, or - for standard input."`

	AllowMissing bool `env:"RAFTCTL_ALLOW_MISSING" help:"Accept groups that are named as missing."`
}

// Help implements [kong.HelpProvider].
func (*Verify) Help() string {
	return "verify and restore also accept a gzip file, a pipe, or - for the standard input. " +
		"They then need disk space for an unpacked copy: verify in TMPDIR, and restore at its " +
		"target directory.\n\n" +
		"verify fails if backup --all has named groups as missing. restore --all accepts that " +
		"directory, and so does verify with --allow-missing."
}

// Run executes the command. The parser calls it.
func (c *Verify) Run(out *print.Printer) error {
	backups, err := findBackups(c.File)
	if rescue.HasStore(c.File) && (backups == nil || !backups.hasList) {
		return (&offline.Verify{Dir: c.File}).Run(out)
	}
	if backups != nil {
		backups.verify(out, os.TempDir())
		if len(backups.problems) > 0 {
			return errors.New(backups.summary())
		}
		if len(backups.missing) > 0 && !c.AllowMissing {
			return fmt.Errorf("%s lacks %s; restore --all accepts its intact backups of %s", c.File,
				print.Count(len(backups.missing), "group"),
				print.Count(len(backups.usable), "group"))
		}
		for _, f := range backups.files {
			out.Line("%s: %s", f.group, print.Moment(f.meta))
		}
		out.Line("The backups of %s are intact.%s", print.Count(len(backups.usable), "group"),
			describeCompression(backups.files))
		return nil
	}
	if info, _ := os.Stat(c.File); info != nil && info.IsDir() {
		return err
	}
	backup, err := rescue.OpenBackup(c.File, os.TempDir())
	if err != nil {
		return err
	}
	compression := ""
	if isCompressed(backup) {
		compression = " It is compressed."
	}
	out.Line("The backup is intact. It has the group %q %s, in %s.%s", backup.Group,
		print.Moment(backup.Meta), print.Count(backup.Size(), "byte"), compression)
	return backup.Close()
}

// isCompressed reports whether a member has compressed the state in a backup. gzip does not count.
func isCompressed(b *persist.Backup) bool { return compress.IsUnpacked(b.SnapshotReader) }

// describeCompression returns a further sentence if some of the files are compressed.
func describeCompression(files []backupFile) string {
	compressed := 0
	for _, f := range files {
		if f.isCompressed {
			compressed++
		}
	}
	if compressed == 0 {
		return ""
	}
	return fmt.Sprintf(" Compressed: %d of %d.", compressed, len(files))
}
