#include "CWeb.h"

// The build depends on each embedded file. Swift would take 22 s to compile them as arrays.

static const unsigned char access_js[] = {
#embed "Files/access.js"
};
static const unsigned char amounts_js[] = {
#embed "Files/amounts.js"
};
static const unsigned char api_js[] = {
#embed "Files/api.js"
};
static const unsigned char app_js[] = {
#embed "Files/app.js"
};
static const unsigned char attention_js[] = {
#embed "Files/attention.js"
};
static const unsigned char causes_js[] = {
#embed "Files/causes.js"
};
static const unsigned char channels_js[] = {
#embed "Files/channels.js"
};
static const unsigned char cluster_css[] = {
#embed "Files/cluster.css"
};
static const unsigned char cluster_js[] = {
#embed "Files/cluster.js"
};
static const unsigned char data_js[] = {
#embed "Files/data.js"
};
static const unsigned char dom_js[] = {
#embed "Files/dom.js"
};
static const unsigned char efficiency_js[] = {
#embed "Files/efficiency.js"
};
static const unsigned char explain_js[] = {
#embed "Files/explain.js"
};
static const unsigned char figure_js[] = {
#embed "Files/figure.js"
};
static const unsigned char filter_js[] = {
#embed "Files/filter.js"
};
static const unsigned char forecast_js[] = {
#embed "Files/forecast.js"
};
static const unsigned char form_js[] = {
#embed "Files/form.js"
};
static const unsigned char graph_js[] = {
#embed "Files/graph.js"
};
static const unsigned char heatmap_js[] = {
#embed "Files/heatmap.js"
};
static const unsigned char hierarchy_js[] = {
#embed "Files/hierarchy.js"
};
static const unsigned char icon_svg[] = {
#embed "Files/icon.svg"
};
static const unsigned char index_html[] = {
#embed "Files/index.html"
};
static const unsigned char job_css[] = {
#embed "Files/job.css"
};
static const unsigned char job_js[] = {
#embed "Files/job.js"
};
static const unsigned char jobs_js[] = {
#embed "Files/jobs.js"
};
static const unsigned char layers_js[] = {
#embed "Files/layers.js"
};
static const unsigned char list_js[] = {
#embed "Files/list.js"
};
static const unsigned char listing_js[] = {
#embed "Files/listing.js"
};
static const unsigned char live_js[] = {
#embed "Files/live.js"
};
static const unsigned char login_js[] = {
#embed "Files/login.js"
};
static const unsigned char menu_js[] = {
#embed "Files/menu.js"
};
static const unsigned char node_js[] = {
#embed "Files/node.js"
};
static const unsigned char nodes_js[] = {
#embed "Files/nodes.js"
};
static const unsigned char orders_js[] = {
#embed "Files/orders.js"
};
static const unsigned char output_js[] = {
#embed "Files/output.js"
};
static const unsigned char overview_js[] = {
#embed "Files/overview.js"
};
static const unsigned char page_js[] = {
#embed "Files/page.js"
};
static const unsigned char picture_js[] = {
#embed "Files/picture.js"
};
static const unsigned char places_js[] = {
#embed "Files/places.js"
};
static const unsigned char plot_js[] = {
#embed "Files/plot.js"
};
static const unsigned char policy_js[] = {
#embed "Files/policy.js"
};
static const unsigned char pools_js[] = {
#embed "Files/pools.js"
};
static const unsigned char pulse_js[] = {
#embed "Files/pulse.js"
};
static const unsigned char queue_js[] = {
#embed "Files/queue.js"
};
static const unsigned char reservations_js[] = {
#embed "Files/reservations.js"
};
static const unsigned char resubmit_js[] = {
#embed "Files/resubmit.js"
};
static const unsigned char results_js[] = {
#embed "Files/results.js"
};
static const unsigned char rows_js[] = {
#embed "Files/rows.js"
};
static const unsigned char sandbox_js[] = {
#embed "Files/sandbox.js"
};
static const unsigned char scatter_js[] = {
#embed "Files/scatter.js"
};
static const unsigned char schedules_js[] = {
#embed "Files/schedules.js"
};
static const unsigned char search_js[] = {
#embed "Files/search.js"
};
static const unsigned char selection_js[] = {
#embed "Files/selection.js"
};
static const unsigned char shares_js[] = {
#embed "Files/shares.js"
};
static const unsigned char spec_js[] = {
#embed "Files/spec.js"
};
static const unsigned char states_js[] = {
#embed "Files/states.js"
};
static const unsigned char style_css[] = {
#embed "Files/style.css"
};
static const unsigned char submit_js[] = {
#embed "Files/submit.js"
};
static const unsigned char task_js[] = {
#embed "Files/task.js"
};
static const unsigned char tasks_js[] = {
#embed "Files/tasks.js"
};
static const unsigned char terminal_js[] = {
#embed "Files/terminal.js"
};
static const unsigned char timeline_js[] = {
#embed "Files/timeline.js"
};
static const unsigned char widgets_css[] = {
#embed "Files/widgets.css"
};

#define FILE(name, bytes) {name, bytes, sizeof bytes}

static const struct reeve_web_file files[] = {
    FILE("access.js", access_js),
    FILE("amounts.js", amounts_js),
    FILE("api.js", api_js),
    FILE("app.js", app_js),
    FILE("attention.js", attention_js),
    FILE("causes.js", causes_js),
    FILE("channels.js", channels_js),
    FILE("cluster.css", cluster_css),
    FILE("cluster.js", cluster_js),
    FILE("data.js", data_js),
    FILE("dom.js", dom_js),
    FILE("efficiency.js", efficiency_js),
    FILE("explain.js", explain_js),
    FILE("figure.js", figure_js),
    FILE("filter.js", filter_js),
    FILE("forecast.js", forecast_js),
    FILE("form.js", form_js),
    FILE("graph.js", graph_js),
    FILE("heatmap.js", heatmap_js),
    FILE("hierarchy.js", hierarchy_js),
    FILE("icon.svg", icon_svg),
    FILE("index.html", index_html),
    FILE("job.css", job_css),
    FILE("job.js", job_js),
    FILE("jobs.js", jobs_js),
    FILE("layers.js", layers_js),
    FILE("list.js", list_js),
    FILE("listing.js", listing_js),
    FILE("live.js", live_js),
    FILE("login.js", login_js),
    FILE("menu.js", menu_js),
    FILE("node.js", node_js),
    FILE("nodes.js", nodes_js),
    FILE("orders.js", orders_js),
    FILE("output.js", output_js),
    FILE("overview.js", overview_js),
    FILE("page.js", page_js),
    FILE("picture.js", picture_js),
    FILE("places.js", places_js),
    FILE("plot.js", plot_js),
    FILE("policy.js", policy_js),
    FILE("pools.js", pools_js),
    FILE("pulse.js", pulse_js),
    FILE("queue.js", queue_js),
    FILE("reservations.js", reservations_js),
    FILE("resubmit.js", resubmit_js),
    FILE("results.js", results_js),
    FILE("rows.js", rows_js),
    FILE("sandbox.js", sandbox_js),
    FILE("scatter.js", scatter_js),
    FILE("schedules.js", schedules_js),
    FILE("search.js", search_js),
    FILE("selection.js", selection_js),
    FILE("shares.js", shares_js),
    FILE("spec.js", spec_js),
    FILE("states.js", states_js),
    FILE("style.css", style_css),
    FILE("submit.js", submit_js),
    FILE("task.js", task_js),
    FILE("tasks.js", tasks_js),
    FILE("terminal.js", terminal_js),
    FILE("timeline.js", timeline_js),
    FILE("widgets.css", widgets_css),
};

const struct reeve_web_file *reeve_web_file(size_t index) {
  return index < sizeof files / sizeof *files ? &files[index] : NULL;
}
