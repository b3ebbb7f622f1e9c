package browsertest

import (
	"net/url"
	"testing"
)

func TestPage(t *testing.T) {
	t.Parallel()
	processes := startGroup(t)
	b := openPage(t, processes[0])
	b.expect("#verdict", "The group works, and may lose 1 member.")
	b.expect("#events", "leader changed")
	b.do("commits", "parseInt(document.querySelector('#charts strong')?.textContent) > 0")

	processes[2].Kill()
	b.expect("#verdict", "The group works, but may lose no more members.")
	b.expect("#verdict", "Member 3 does not answer.")
	b.expect("tr[data-id='3']", "No answer")
	processes[2].start(t)
	b.expect("#verdict", "The group works, and may lose 1 member.")

	// The page stays after a download, and its buttons make a leader.
	b.backUp("good")
	b.act("good", "was made the leader.", makeLeader, "#confirm")
	b.expect("#consequence", "Writes pause")

	// Text from the group is no HTML.
	processes[0].post(t, "/raft/members?id=9&address="+url.QueryEscape("<img>:1"))
	b.expect("tr[data-id='9']", "<img>:1")
	b.do("no element from text", "!document.querySelector('img')")

	b.expect("#tables", "Leases")
	b.checkLayout("single")

	processes[0].Kill()
	b.expectStale()
	processes[0].start(t)
	b.expect("#connection", "Live")
	b.do("active buttons", "!document.querySelector('#membership button:disabled')")
}

func TestThePageShowsTheVersionsOfACanary(t *testing.T) {
	t.Parallel()
	processes := startGroup(t)
	b := openPage(t, processes[0])
	b.expect("#columns", "Fsync")
	b.expect("tr[data-id='3']", "release")
	b.do("no versions without a reason", `document.querySelector('#oldest').hidden &&
		!document.querySelector('#members').textContent.includes('version')`)

	processes[2].Kill()
	processes[2].env = append(processes[2].env, programVersion+"=2")
	processes[2].start(t)
	b.expect("tr[data-id='3']", "version\u00a02")
	b.expect("#oldest:not([hidden])", "Oldest version that can still start: 0")
}

func TestThePageExplainsWhoLeads(t *testing.T) {
	t.Parallel()
	processes := startGroup(t)
	for k, priority := range map[int]string{0: "10", 1: "never"} {
		processes[k].Kill()
		processes[k].env = append(processes[k].env, "RAFTACTOR_PRIORITY="+priority)
		processes[k].start(t)
	}
	b := openPage(t, processes[2])
	b.expect("tr[data-id='1'][data-role=Leader]", "priority\u00a010")
	b.expect("tr[data-id='2']", "never leads")
	b.do("no notes without a reason", `!/placed|unfit/.test(
		document.querySelector('#members').textContent) &&
		!document.querySelector("tr[data-id='3']").textContent.includes('priority')`)

	b.act("good", "Member 3 was made the leader.", "tr[data-id='3'] "+makeLeader, "#confirm")
	b.expect("tr[data-id='3'][data-role=Leader]", "placed by an operator")

	processes[0].post(t, "/drain")
	b.expect("tr[data-id='1']", "unfit to lead: its process is drained")
	b.checkLayout("leaders")
}
