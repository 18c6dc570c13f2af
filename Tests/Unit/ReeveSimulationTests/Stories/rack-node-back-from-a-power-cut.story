# A node that came back from a power cut was sent a launch again that it had not confirmed. The cut had destroyed the
# record of its start: a task that may not run again ran twice. Found by seed 84.
core rack

@ 0
master 1 generation=1.1 nodes=1
node 1 1 cpus=8
orders 1 launch=1.1
> welcome 1 node 1 under 1.1
> order 1 node 1 launch 1.1
> state 1 waiting 1.1 nodes 1:up

@ 10
node-gone 1 1
node 2 1 cpus=8 lost-epoch=1
> welcome 2 node 1 under 1.1
> report 1 lost 1.1 nodes 1:up
