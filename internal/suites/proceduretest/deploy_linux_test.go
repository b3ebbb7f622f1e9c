package proceduretest_test

import (
	"os"

	"example.com/raftactor/internal/suites/proceduretest"
)

// offer makes one of the programs the operator's file "app".
func (d *drill) offer(program string) {
	d.Helper()
	app := d.Path(proceduretest.Operator, "app")
	d.must(os.RemoveAll(app))
	d.must(os.Symlink(d.programs.Path(program), app))
}

// expectVariant wants some machines to run a variant of the program. The plain program has "".
func (d *drill) expectVariant(want string, hosts ...string) {
	d.Helper()
	for _, host := range hosts {
		var got string
		d.await("the program on "+host, func() (err error) {
			got, err = call(host, "/variant/any", "")
			return err
		})
		if got != want {
			d.Errorf("%s runs the variant %q, want %q", host, got, want)
		}
	}
}

// rollBack returns some machines to the plain program.
func (d *drill) rollBack(hosts string) {
	d.Helper()
	d.offer("app")
	d.Site.Run("upgrade", hosts, "snapshot=no", "compare=no")
	d.expectVariant("", d.Running()...)
}

// openANewGroup follows the rows of "Safe changes" about groups: for a canary, and for all hosts.
func openANewGroup(d *drill) {
	const deletion = "raftctl groups delete --group orders --yes --at db1:7001"
	d.offer(variantOf(d.block))
	d.Site.Run("upgrade", "hosts=db1", "except=orders")
	d.expectVariant("orders", "db1")
	d.expectFailure("backup", "orders")
	d.shell(deletion + " --force")
	d.rollBack("hosts=db1")

	d.offer(variantOf(d.block))
	d.Site.Run("upgrade", "except=orders")
	d.await("the new group", func() error {
		_, err := call("db2", "/append/orders", "first")
		return err
	})
	d.Site.Run("backup")
	d.shell(deletion)
	d.rollBack(d.hosts())
}
