package browsertest

import "testing"

// openAtLeader starts a group, makes member 1 its leader, and opens that member's page.
func openAtLeader(t *testing.T) ([3]*process, browser) {
	t.Helper()
	processes := startGroup(t)
	b := openPage(t, processes[0])
	b.expectWhole()
	processes[0].post(t, "/raft/transfer?id=1")
	b.expect("tr[data-id='1']", "Leader")
	return processes, b
}

// expectWhole waits until the page is live, and shows three working members.
func (b browser) expectWhole() {
	b.Helper()
	b.expect("#verdict", "and all 3 answer.")
}

func (b browser) expectFocusInMembers() {
	b.Helper()
	b.do("the focus", "document.activeElement.closest('#membership')")
}

func TestThePageKnowsADeadMember(t *testing.T) {
	t.Parallel()
	processes, b := openAtLeader(t)
	b.click(removeButton(2))
	b.expect("dialog[open]", "Member 2 answers, and its process runs until you stop it. The "+
		"group then has 2 voters. It may lose none")

	processes[2].Kill()
	b.expect("#verdict", "Member 3 does not answer. Start it, or repair the network.")
	b.expect("#problems", "connection refused")
	b.expect("dialog[open]", "2 voters, but 1 at work. Member 3 does not answer. That is too few")
	b.checkLayout("dialog")

	must(t, b.tab.resize(phoneWidth))
	b.click("#cancel")
	b.act("bad", "Member 2 was not removed.", removeButton(2), "#confirm")
	b.expectFocusInMembers()
	b.photograph("failure")
	b.do("the end of the page", "scrollTo(0, document.body.scrollHeight) ?? true")
	b.expectNotice("bad", "Member 2 was not removed.")
	b.do("buttons for fingers", `[...document.querySelectorAll('button')]
		.every(button => !button.checkVisibility() || button.offsetHeight >= 44)`)
	b.do("Remove apart from Make leader", `(([lead, , remove]) =>
		remove.getBoundingClientRect().left - lead.getBoundingClientRect().right >= 44
	)(document.querySelectorAll("tr[data-id='2'] button"))`)

	const lease = "#tables tr:last-child [data-name=Lease] span" // its text changes
	b.expectSelectionToStay("#problems li", lease)
	b.expectSelectionToStay(lease, lease)

	b.click(removeButton(3))
	b.expect("dialog[open]", "Member 3 does not answer. If it is only stopped or cut off, bring "+
		"it back. The group then has 2 voters. It may lose none")
	b.click("#cancel")
	b.act("good", "Member 3 was removed.", removeButton(3), "#confirm")
	b.do("no row", `!document.querySelector("tr[data-id='3']")`)
	b.expectFocusInMembers()
}

func TestThePageNeverClaimsThatALeaderWorksWithoutItsFollowers(t *testing.T) {
	t.Parallel()
	processes, b := openAtLeader(t)
	b.do("watching the verdicts", `new MutationObserver(() => {
		const silent = document.querySelectorAll("tr[data-role='No answer']").length;
		if (silent === 2 && document.title.includes('works')) window.hasClaimed = true;
	}).observe(document, { subtree: true, characterData: true, attributes: true }) ?? true`)
	processes[1].Kill()
	processes[2].Kill()
	b.act("bad", "The backup was not downloaded. member 1 has no leader", "#backup")
	b.expect("#verdict", "The group does not work.")
	b.expectNoDownload()
	b.do("no claim that the group works", "!window.hasClaimed")
	b.checkLayout("quorum")
}

func TestANoticeEndsWhenTheGroupChangesAgain(t *testing.T) {
	t.Parallel()
	processes, b := openAtLeader(t)
	b.act("good", "Member 3 was made the leader.", "tr[data-id='3'] "+makeLeader, "#confirm")
	b.expect("#leader", "Member 3 leads")
	b.expectFocusInMembers()

	b.click("tr[data-id='2'] " + makeLeader)
	processes[1].post(t, "/raft/transfer?id=2")
	b.expect("#leader", "Member 2 leads")
	b.do("no notice", "!document.querySelector('.notice')")
	b.expect("dialog[open]:has(#confirm:disabled)", "The group has changed")
	b.click("#cancel")
	b.expectFocusInMembers()
}
