package state

import "testing"

func TestStudyAssets(t *testing.T) {
	x := newStudyRun(t, openPoll+preparePoll+ballots(3))
	list := x.s.View().StudyAssets()
	if len(list) != 1 || len(list[0].Blobs) != 4 || list[0].Final {
		t.Fatalf("want the list of members and three contributions, got %+v", list)
	}
	if a := list[0]; !a.Author.IsZero() || a.Name == x.s.View().Studies()[0].Name {
		t.Errorf("the asset reveals the study's name or owner: %+v", a)
	}
}
