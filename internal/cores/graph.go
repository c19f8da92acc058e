package cores

import "slices"

// Graph is a directed acyclic graph of tasks, numbered from 0 in an order in which one core could
// run them. It is immutable, and may be walked by several callers at once, each with its own
// [Walk].
type Graph struct {
	// homes has the seat that each task prefers, and needs its number of predecessors.
	homes, needs []int32
	// The successors of task i are successors[first[i]:first[i+1]].
	first, successors []int32
}

// Task is a node of a [Graph].
type Task struct {
	// After lists the tasks that must end before this one starts. All have lower numbers.
	After []int32
	// Home is the seat that runs the task unless another one would be idle. Tasks with one home
	// mostly find each other's results in the cache of one core.
	Home int32
}

// NewGraph returns the graph of the tasks.
func NewGraph(tasks []Task) *Graph {
	g := &Graph{
		homes: make([]int32, len(tasks)), needs: make([]int32, len(tasks)),
		first: make([]int32, len(tasks)+1),
	}
	for i, t := range tasks {
		g.homes[i] = t.Home
		for _, before := range t.After {
			g.needs[i]++
			g.first[before+1]++
		}
	}
	for i := range tasks {
		g.first[i+1] += g.first[i]
	}
	g.successors = make([]int32, g.first[len(tasks)])
	next := slices.Clone(g.first)
	for i, t := range tasks {
		for _, before := range t.After {
			g.successors[next[before]] = int32(i)
			next[before]++
		}
	}
	return g
}

// indexBytes is the size of a task's number.
const indexBytes = 4

// Bytes returns the memory of the graph.
func (g *Graph) Bytes() int64 {
	return indexBytes * int64(len(g.homes)+len(g.needs)+len(g.first)+len(g.successors))
}
