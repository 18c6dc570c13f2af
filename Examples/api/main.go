// Submits an array, follows it, and prints the output of its failed tasks.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"

	reeve "reeve/api/v1"
)

func main() {
	tls := must(credentials.NewClientTLSFromFile(os.Getenv("API_CA_FILE"), "reeve"))
	connection := must(grpc.Dial(os.Getenv("API_ADDRESS"), grpc.WithTransportCredentials(tls)))
	defer connection.Close()
	ctx := metadata.AppendToOutgoingContext(context.Background(), "authorization", "Bearer "+os.Getenv("API_TOKEN"))
	jobs, tasks := reeve.NewJobServiceClient(connection), reeve.NewTaskServiceClient(connection)

	array := &reeve.TaskSpec{
		TaskId:       "check",
		ShellCommand: "echo checking %{index}; test %{index} != 3",
		Array:        &reeve.ArraySpec{Count: 5},
	}
	id := must(jobs.CreateJob(ctx, &reeve.CreateJobRequest{Spec: &reeve.JobSpec{Tasks: []*reeve.TaskSpec{array}}})).JobId

	each(must(jobs.WatchJob(ctx, &reeve.WatchJobRequest{JobId: id})).Recv, func(job *reeve.Job) {
		fmt.Printf("%d completed, %d failed\n", job.TaskCounts.Completed, job.TaskCounts.Failed)
	})

	failed := &reeve.ListTasksRequest{JobId: id, States: []reeve.TaskState{reeve.TaskState_TASK_STATE_FAILED}}
	each(must(tasks.StreamTasks(ctx, failed)).Recv, func(page *reeve.ListTasksResponse) {
		for _, task := range page.Tasks {
			fmt.Printf("%s: ", task.TaskId)
			logs := must(tasks.StreamLogs(ctx, &reeve.StreamLogsRequest{JobId: id, TaskId: task.TaskId}))
			each(logs.Recv, func(piece *reeve.StreamLogsResponse) { os.Stdout.Write(piece.Data) })
		}
	})
}

// must ends the program if a call has failed.
func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// each handles all messages of a stream.
func each[T any](receive func() (T, error), handle func(T)) {
	for message, err := receive(); err != io.EOF; message, err = receive() {
		handle(must(message, err))
	}
}
